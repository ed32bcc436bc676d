package dev.mesh.groups.admin;

import dev.mesh.groups.ReplicaManager;
import dev.mesh.groups.calls.CallSettings;
import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.directory.Directory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this peer's copy of the {@link Directory} up to date. A peer that holds group 0 learns each
 * new version from its own replica. The leader of group 0 sends new versions to all other
 * registered peers. Peers that miss a version, or are not registered yet, catch up by anti-entropy:
 * every peer periodically compares its version with that of a random peer.
 */
public final class DirectoryActor extends AbstractBehavior<DirectoryActor.Command> {
  private static final Logger LOG = LoggerFactory.getLogger(DirectoryActor.class);

  /**
   * The default interval at which an unregistered peer compares its directory version with another
   * peer's.
   */
  public static final Duration COMPARE_INTERVAL = Duration.ofSeconds(2);

  /**
   * The factor by which the interval between comparisons grows once a peer is registered. A
   * registered peer gets updates from the leader anyway.
   */
  private static final int REGISTERED_FACTOR = 6;

  public sealed interface Command {}

  /** Carries the directory that this peer's replica of group 0 has applied. */
  public record Applied(Directory directory) implements Command {}

  /** Carries another peer's copy of the directory, in its canonical encoding. */
  record Update(Bytes directory) implements Command, WireMessage {}

  /**
   * Carries the version number of another peer's directory. A receiver with a newer version answers
   * with an {@link Update}. A receiver with an older version answers with its own version number,
   * so that the other peer sends the update.
   */
  record Compare(long version, ActorRef<Command> replyTo) implements Command, WireMessage {}

  private enum Tick implements Command {
    INSTANCE
  }

  /**
   * The dependencies of this actor.
   *
   * @param known the latest directory on this peer's disk
   * @param isLeader whether this peer leads group 0
   * @param compareInterval the time between two version comparisons while this peer is not
   *     registered
   * @param onChange called with each newer directory; the callback may block on disk I/O
   * @param others returns the peers to compare with, registered or not
   * @param actorOf returns the directory actor of a peer; empty if the peer's address is unknown
   */
  public record Environment(
      PeerId self,
      Directory known,
      Supplier<Collection<PeerId>> others,
      Function<PeerId, Optional<ActorRef<Command>>> actorOf,
      BooleanSupplier isLeader,
      RandomSource random,
      Duration compareInterval,
      Consumer<Directory> onChange) {}

  private final TimerScheduler<Command> timers;
  private final Environment environment;
  private Directory directory;
  private Duration compareInterval = Duration.ZERO;

  /**
   * Creates the actor. The actor blocks on disk I/O, so run it on {@link
   * ReplicaManager#dispatcher}.
   */
  public static Behavior<Command> create(Environment environment) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> new DirectoryActor(context, timers, environment)));
  }

  private DirectoryActor(
      ActorContext<Command> context, TimerScheduler<Command> timers, Environment environment) {
    super(context);
    this.timers = timers;
    this.environment = environment;
    this.directory = environment.known();
    updateInterval();
  }

  private void updateInterval() {
    boolean isRegistered =
        directory.isFounded() && directory.peers().containsKey(environment.self());
    Duration interval =
        environment.compareInterval().multipliedBy(isRegistered ? REGISTERED_FACTOR : 1);
    if (!interval.equals(compareInterval)) {
      compareInterval = interval;
      timers.startTimerWithFixedDelay(Tick.INSTANCE, interval);
    }
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Applied.class, applied -> keepNewest(applied.directory()))
        .onMessage(Update.class, update -> keepNewest(Directory.fromBytes(update.directory())))
        .onMessage(Compare.class, this::onCompare)
        .onMessageEquals(Tick.INSTANCE, this::onTick)
        .build();
  }

  private Behavior<Command> keepNewest(Directory other) {
    if (other.version() > directory.version()) {
      Set<PeerId> concerned = new TreeSet<>(directory.peers().keySet());
      concerned.addAll(other.peers().keySet());
      directory = other;
      updateInterval();
      environment.onChange().accept(directory);
      if (environment.isLeader().getAsBoolean()) {
        concerned.remove(environment.self());
        concerned.forEach(peer -> actorOf(peer).ifPresent(this::sendUpdate));
      }
    }
    return this;
  }

  private Behavior<Command> onCompare(Compare other) {
    if (other.version() < directory.version()) {
      sendUpdate(other.replyTo());
    } else if (other.version() > directory.version()) {
      other.replyTo().tell(new Compare(directory.version(), getContext().getSelf()));
    }
    return this;
  }

  private Behavior<Command> onTick() {
    List<PeerId> others = new ArrayList<>(environment.others().get());
    others.remove(environment.self());
    environment.random().sample(others, 1).stream()
        .flatMap(peer -> actorOf(peer).stream())
        .forEach(peer -> peer.tell(new Compare(directory.version(), getContext().getSelf())));
    return this;
  }

  private Optional<ActorRef<Command>> actorOf(PeerId peer) {
    return environment.actorOf().apply(peer);
  }

  private void sendUpdate(ActorRef<Command> peer) {
    Bytes bytes = directory.toBytes();
    if (bytes.length() <= CallSettings.MAX_MESSAGE_BYTES) {
      peer.tell(new Update(bytes));
    } else {
      LOG.error(
          "The directory has {} bytes, more than the {} that fit in a message: other peers do not"
              + " learn where Raft groups are. Remove groups or peers that are not needed",
          bytes.length(),
          CallSettings.MAX_MESSAGE_BYTES);
    }
  }
}
