package dev.mesh.peer.join;

import static dev.mesh.clock.MeshClock.monotonicMillis;

import dev.mesh.groups.link.PeerActor;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.protocols.discovery.Refusal;
import dev.mesh.protocols.discovery.Refusals;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.Cluster;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Tells this peer's {@link JoinTerms} to actor systems that call it by a wrong name, and publishes
 * such an {@link Introduction} of another peer for discovery. If the application joins the cluster,
 * discovery has not started yet; then this actor judges the answers of the seed nodes itself. Tells
 * its child, the {@link ConnectionWatch}, of handshakes that have reached the wrong peer.
 */
public final class JoinActor extends AbstractBehavior<JoinActor.Command> {
  private static final Duration TICK = Duration.ofMillis(500);

  /** The messages of this actor. */
  public sealed interface Command {}

  /**
   * The answer to a handshake that Pekko has dropped.
   *
   * @param calledAs the host:port to which the handshake was addressed
   */
  public record Introduction(JoinTerms terms, String calledAs)
      implements Command, WireMessage.ToAnyMesh {
    /**
     * Returns whether one of {@code peers} has answered in the place of another. Then a name is out
     * of date, and the answer says nothing about the peer that was called.
     *
     * @param peers host:port of the seeds and the known peers
     */
    public boolean isFromOtherOf(Collection<String> peers) {
      return !calledAs.equals(terms.address()) && peers.contains(terms.address());
    }
  }

  /** Asks for this peer's terms. */
  record Question(ActorRef<JoinTerms> replyTo) implements Command, WireMessage.ToAnyMesh {}

  /** Pekko has dropped a handshake, because {@code called} is not this system's address. */
  record Misaddressed(Address caller, Address called) implements Command {}

  private enum Tick implements Command {
    INSTANCE
  }

  /**
   * The dependencies of this actor. The callbacks must not block.
   *
   * @param onWaiting gets what this peer waits for, while the application joins the cluster
   * @param onRefused gets the reason why the application can never join
   */
  public record Environment(
      JoinCheck check,
      Duration contactTimeout,
      Consumer<String> onWaiting,
      Consumer<String> onRefused) {}

  private final TimerScheduler<Command> timers;
  private final Environment environment;
  private final JoinCheck check;
  private final ActorSystem<?> system;
  private final Refusals refusals;
  private final List<Address> seedNodes;
  private final List<String> otherSeeds;
  private final Optional<ActorRef<ConnectionWatch.Command>> watch;

  public static Behavior<Command> create(Environment environment) {
    return Behaviors.setup(
        context -> Behaviors.withTimers(timers -> new JoinActor(context, timers, environment)));
  }

  private JoinActor(
      ActorContext<Command> context, TimerScheduler<Command> timers, Environment environment) {
    super(context);
    this.timers = timers;
    this.environment = environment;
    this.check = environment.check();
    this.system = context.getSystem();
    this.refusals = new Refusals(environment.contactTimeout().toMillis());
    this.seedNodes = CollectionConverters.asJava(Cluster.get(system).settings().SeedNodes());
    this.otherSeeds = seedNodes.stream().map(JoinCheck::hostPort).filter(this::isOther).toList();
    this.watch =
        ArteryConnections.of(system)
            .map(it -> ConnectionWatch.create(it, environment.contactTimeout()))
            .map(it -> context.spawn(it, "connections"));
    system
        .eventStream()
        .tell(new EventStream.Subscribe<>(Misaddressed.class, context.getSelf().narrow()));
    if (!check.joinsByDiscovery() && !seedNodes.isEmpty()) {
      timers.startTimerWithFixedDelay(Tick.INSTANCE, TICK);
    }
  }

  private boolean isOther(String address) {
    return !address.equals(JoinCheck.hostPort(system.address()));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Misaddressed.class, this::onMisaddressed)
        .onMessage(Question.class, this::onQuestion)
        .onMessage(Introduction.class, this::onIntroduction)
        .onMessageEquals(Tick.INSTANCE, this::onTick)
        .build();
  }

  private Behavior<Command> onMisaddressed(Misaddressed handshake) {
    Introduction answer =
        new Introduction(check.ownTerms(), JoinCheck.hostPort(handshake.called()));
    if (handshake.caller().equals(system.address())) {
      checkConnection(answer);
    } else {
      new PeerRefs(system).tellAt(handshake.caller(), PeerActor.JOIN, answer);
    }
    return this;
  }

  private void checkConnection(Introduction answer) {
    String reached = answer.terms().address();
    if (!reached.equals(answer.calledAs())) {
      watch.ifPresent(it -> it.tell(new ConnectionWatch.Misdirected(answer.calledAs(), reached)));
    }
  }

  private Behavior<Command> onQuestion(Question question) {
    question.replyTo().tell(check.ownTerms());
    return this;
  }

  private Behavior<Command> onIntroduction(Introduction answer) {
    checkConnection(answer);
    if (check.joinsByDiscovery()) {
      system.eventStream().tell(new EventStream.Publish<>(answer));
    } else if (otherSeeds.contains(answer.calledAs()) && !answer.isFromOtherOf(otherSeeds)) {
      check
          .findRefusal(answer.terms(), answer.calledAs())
          .ifPresent(refusal -> refusals.add(refusal, monotonicMillis()));
    }
    return this;
  }

  private Behavior<Command> onTick() {
    if (check.isMember()) {
      timers.cancelAll();
      return this;
    }
    refusals.forgetSilent(monotonicMillis());
    Optional<String> refusal = findOtherSystem().or(() -> findDecisive().map(Refusal::why));
    if (refusal.isPresent()) {
      timers.cancelAll();
      environment.onRefused().accept(refusal.get());
    } else {
      environment
          .onWaiting()
          .accept(
              "waiting until the application has joined a cluster through %s%s"
                  .formatted(seedNodes, refusals.describe()));
    }
    return this;
  }

  /** Pekko ignores seed nodes whose actor system has another name. */
  private Optional<String> findOtherSystem() {
    return seedNodes.stream().anyMatch(seed -> seed.system().equals(system.name()))
        ? Optional.empty()
        : Optional.of(
            "pekko.cluster.seed-nodes is %s, but this actor system is named '%s'; use one name in both places"
                .formatted(seedNodes, system.name()));
  }

  /** The first seed node forms a cluster by itself, so only a running cluster can refuse it. */
  private Optional<Refusal> findDecisive() {
    Optional<Refusal> byCluster = refusals.findFinal(monotonicMillis());
    return byCluster.isPresent() || seedNodes.get(0).equals(system.address())
        ? byCluster
        : refusals.findUnanimous(otherSeeds, monotonicMillis());
  }
}
