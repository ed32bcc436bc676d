package dev.mesh.peer.shards;

import dev.mesh.events.PeerMode;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.peer.protocols.PeerContext;
import dev.mesh.peer.state.PeerUpdate;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.StashBuffer;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Subscribe;

/**
 * Keeps the entities alive whose home is this peer, and routes messages to all entities. Each
 * change of the cluster is followed by a <i>review</i>, which starts the missing entities. So an
 * entity runs again as soon as its shard has moved, and an idle mesh sends no keep-alive messages.
 *
 * <p>The first review waits until the peer is ready, so that sharding does not delay the start.
 */
final class ShardKeeper extends AbstractBehavior<ShardKeeper.Command> {
  static final String NAME = "shards";

  /** The pause between a change and its review, in which further changes gather. */
  private static final Duration AFTER_CHANGE = Duration.ofMillis(100);

  private static final Duration WHILE_MISSING = Duration.ofSeconds(1);

  /** The pause between other reviews. They notice a change of an entity's preferred host. */
  private static final Duration WHILE_COMPLETE = Duration.ofSeconds(10);

  /** The most messages that wait for the first review. Further ones become dead letters. */
  private static final int MAX_EARLY_MESSAGES = 1000;

  sealed interface Command {}

  record Add(Entities<?> entities) implements Command {}

  /** A message from this peer to an entity anywhere. */
  record Send(String type, int number, Object message) implements Command {}

  /** A message that another peer has sent to the entity's home, because shards cannot move. */
  record Deliver(String type, int number, Object message) implements Command {
    static Deliver of(ShardingEnvelope<Object> envelope) {
      String[] id = envelope.entityId().split("/", 2);
      return new Deliver(id[0], Integer.parseInt(id[1]), envelope.message());
    }

    ShardingEnvelope<Object> toEnvelope() {
      return new ShardingEnvelope<>(type + "/" + number, message);
    }
  }

  record Started(String type, int number, ActorRef<?> entity) implements Command {}

  record Stopped(String type, int number, ActorRef<?> entity) implements Command {}

  enum Signal implements Command {
    CHANGED,
    REVIEW,
    /** A shard has confirmed a start. The keeper waits for {@link Started} instead. */
    WOKEN,
    RETIRE
  }

  private final TimerScheduler<Command> timers;
  private final StashBuffer<Command> early;
  private final PeerContext peer;
  private final HostFinder finder;
  private final Consumer<Optional<Finding>> onObstacle;
  private final Map<String, LocalEntities<?>> types = new HashMap<>();
  private volatile Hosts hosts; // the coordinators read it, too
  private boolean isStarted;
  private boolean isReviewNear;

  static Behavior<Command> create(PeerContext peer, Consumer<Optional<Finding>> onObstacle) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers ->
            Behaviors.withStash(
                MAX_EARLY_MESSAGES,
                early -> new ShardKeeper(context, timers, early, peer, onObstacle))));
  }

  private ShardKeeper(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      StashBuffer<Command> early,
      PeerContext peer,
      Consumer<Optional<Finding>> onObstacle) {
    super(context);
    this.timers = timers;
    this.early = early;
    this.peer = peer;
    this.finder = new HostFinder(context.getSystem(), peer);
    this.onObstacle = onObstacle;
    peer.updates()
        .subscribe(
            context.messageAdapter(PeerUpdate.class, update -> Signal.CHANGED),
            Set.of(
                PeerUpdate.ConditionChanged.class,
                PeerUpdate.DirectoryChanged.class,
                PeerUpdate.PartitionJudged.class,
                PeerUpdate.PeersStopping.class));
    Cluster.get(context.getSystem())
        .subscriptions()
        .tell(
            Subscribe.create(
                context.messageAdapter(ClusterEvent.ClusterDomainEvent.class, it -> Signal.CHANGED),
                ClusterEvent.ClusterDomainEvent.class));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Add.class, this::onAdd)
        .onMessage(Send.class, it -> isStarted ? onSend(it) : keep(it))
        .onMessage(Deliver.class, it -> isStarted ? onDeliver(it) : keep(it))
        .onMessage(Started.class, this::onStarted)
        .onMessage(Stopped.class, this::onStopped)
        .onMessageEquals(Signal.CHANGED, this::reviewSoon)
        .onMessageEquals(Signal.REVIEW, this::onReview)
        .onMessageEquals(Signal.WOKEN, () -> this)
        .onMessageEquals(Signal.RETIRE, this::onRetire)
        .build();
  }

  private Behavior<Command> onAdd(Add add) {
    types.put(add.entities().type().name(), new LocalEntities<>(getContext(), add.entities()));
    return reviewSoon();
  }

  private Behavior<Command> keep(Command message) {
    if (early.isFull()) {
      return Behaviors.unhandled();
    }
    early.stash(message);
    return this;
  }

  private Behavior<Command> onSend(Send send) {
    Deliver delivery = new Deliver(send.type(), send.number(), send.message());
    if (hosts.obstacle().isEmpty()) {
      return onDeliver(delivery);
    }
    Optional<PeerId> home = hosts.home(types.get(send.type()).type(), send.number());
    home.flatMap(id -> peer.refs().<ShardingEnvelope<Object>>at(id, PeerActor.STAND_INS))
        .ifPresent(there -> there.tell(delivery.toEnvelope()));
    return this;
  }

  private Behavior<Command> onDeliver(Deliver delivery) {
    LocalEntities<?> local = types.get(delivery.type());
    if (local == null) {
      return Behaviors.unhandled();
    }
    local.deliver(delivery.number(), delivery.message());
    return this;
  }

  private Behavior<Command> onStarted(Started started) {
    types.get(started.type()).onStarted(started.number(), started.entity());
    return reviewSoon();
  }

  private Behavior<Command> onStopped(Stopped stopped) {
    types.get(stopped.type()).onStopped(stopped.number(), stopped.entity());
    return reviewSoon();
  }

  private Behavior<Command> reviewSoon() {
    if (!isReviewNear) {
      isReviewNear = true;
      timers.startSingleTimer(Signal.REVIEW, AFTER_CHANGE);
    }
    return this;
  }

  private Behavior<Command> onReview() {
    isReviewNear = false;
    timers.startSingleTimer(Signal.REVIEW, WHILE_COMPLETE);
    if (!isStarted && peer.state().condition().mode() != PeerMode.NORMAL) {
      return this;
    }
    hosts = finder.find();
    onObstacle.accept(hosts.obstacle());
    for (LocalEntities<?> local : types.values()) {
      // Behind an obstacle, a new coordinator would only log that members do not answer.
      if (hosts.obstacle().isEmpty() && !local.startRegion(peer.address(), () -> hosts)) {
        return onRetire();
      }
      if (!local.review(hosts, peer.id())) {
        timers.startSingleTimer(Signal.REVIEW, WHILE_MISSING);
      }
    }
    isStarted = true;
    return early.unstashAll(this);
  }

  private Behavior<Command> onRetire() {
    timers.cancelAll();
    types.values().forEach(LocalEntities::stop);
    return Behaviors.ignore();
  }
}
