package dev.mesh.peer.join;

import com.typesafe.config.Config;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.persistence.Extensions;
import dev.mesh.persistence.OpenCalls;
import java.time.Duration;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Explains why Pekko's configuration check has refused this actor system. Pekko only starts the
 * coordinated shutdown, and names no values. So the first phase of that shutdown asks the seed for
 * its settings. An application with its own seed nodes may be refused before its peer has started,
 * so the phase also waits for the peer. A Pekko extension; thread-safe.
 */
public final class ClusterRefusal implements Extension {
  private static final ExtensionId<ClusterRefusal> ID = Extensions.typed(ClusterRefusal::new);

  /** How long the seed may take to answer. */
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(3);

  /** How long the shutdown waits for the peer; Pekko gives the phase 5 s. */
  private static final long PEER_TIMEOUT_MILLIS = 4_500;

  private final ActorSystem<?> system;
  private final CompletableFuture<Consumer<String>> listener;
  private volatile Optional<Address> seed = Optional.empty();
  private volatile Optional<String> reason = Optional.empty();
  private volatile boolean isTooLate;

  private ClusterRefusal(ActorSystem<?> system) {
    this.system = system;
    this.listener = OpenCalls.get(system).open((why, uncertain) -> new IllegalStateException(why));
    CoordinatedShutdown.get(system)
        .addTask(
            CoordinatedShutdown.PhaseBeforeServiceUnbind(), "mesh-explains-refusal", this::explain);
  }

  public static ClusterRefusal get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  /** Notes the seed node that has answered this actor system's request to join. */
  void updateSeed(Address answering) {
    seed = Optional.of(answering);
  }

  /**
   * Sets the one listener, which gets the reason before the actor system leaves the cluster.
   *
   * @throws JoinException if the shutdown after a refusal no longer waits for a listener
   */
  public void onRefused(Consumer<String> peer) {
    listener.complete(peer);
    if (isTooLate) {
      throw new JoinException(reason().orElseThrow());
    }
  }

  /** Returns why the cluster has refused this actor system; empty if it has not. */
  public Optional<String> reason() {
    return reason.or(() -> isRefused() ? Optional.of(withoutValues()) : Optional.empty());
  }

  private boolean isRefused() {
    return CoordinatedShutdown.get(system)
        .getShutdownReason()
        .equals(Optional.of(CoordinatedShutdown.incompatibleConfigurationDetectedReason()));
  }

  private CompletionStage<Done> explain() {
    if (!isRefused()) {
      return CompletableFuture.completedStage(Done.getInstance());
    }
    return seed.map(this::compareWith)
        .orElseGet(() -> CompletableFuture.completedStage(Optional.empty()))
        .thenAccept(differences -> reason = differences)
        .thenAcceptBoth(listener, (compared, peer) -> peer.accept(reason().orElseThrow()))
        .toCompletableFuture()
        .copy() // the time-out must not cancel the listener's call
        .orTimeout(PEER_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
        .handle((told, noPeer) -> {
          isTooLate = noPeer != null;
          return Done.getInstance();
        });
  }

  private CompletionStage<Optional<String>> compareWith(Address other) {
    ActorRef<JoinActor.Question> forwarder =
        system.systemActorOf(
            Behaviors.receiveMessage(question -> {
              new PeerRefs(system).tellAt(JoinCheck.hostPort(other), PeerActor.JOIN, question);
              return Behaviors.stopped();
            }),
            "refused-join",
            Props.empty());
    return OpenCalls.get(system)
        .<JoinActor.Question, JoinTerms>ask(forwarder, JoinActor.Question::new, ANSWER_TIMEOUT)
        .thenApply(theirs -> SharedSettings.findDifferences(system.settings().config(), theirs))
        .exceptionally(silence -> Optional.empty());
  }

  /** Returns the reason if the seed is no peer, or if a checker of the application has refused. */
  private String withoutValues() {
    Config config = system.settings().config();
    return ("Pekko's configuration check has refused this peer, which has %s and the checkers %s;"
            + " the log of %s names the keys that differ, so give this peer the same values")
        .formatted(
            SharedSettings.compared(config),
            new TreeSet<>(config.getObject(SharedSettings.CHECK + ".checkers").keySet()),
            seed.map(JoinCheck::hostPort).orElse("the seed node"));
  }
}
