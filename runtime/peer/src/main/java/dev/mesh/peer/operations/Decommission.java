package dev.mesh.peer.operations;

import dev.mesh.persistence.machine.directory.DirectoryAnswer;
import dev.mesh.persistence.machine.directory.DirectoryCommand;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.DecommissionProgress;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * Takes this peer out of the mesh. Asks group 0 to record that the peer leaves, then waits until
 * the peer is removed from the registry. By then, other peers have taken over its replicas. Gives
 * up if too few other peers are reachable to take over the replicas. This actor has no time limit;
 * the caller enforces one.
 */
public final class Decommission extends AbstractBehavior<Decommission.Command> {
  private static final Duration CHECK_EVERY = Duration.ofMillis(200);

  /**
   * How many checks without progress this actor tolerates, because unreachable peers may return.
   */
  private static final int MAX_BLOCKED_CHECKS = 10;

  public sealed interface Command {}

  private enum Check implements Command {
    INSTANCE
  }

  private record Answered(Optional<String> refusal) implements Command {}

  /**
   * The dependencies of this actor.
   *
   * @param directory returns the latest directory that this peer knows
   * @param reachable returns the reachable peers, this one included
   * @param leadsGroups returns whether this peer still leads a group
   * @param propose sends a command to group 0; its stages end within a time limit
   * @param outcome completes empty when the peer has left, or with the reason why it cannot leave
   */
  public record Environment(
      PeerId self,
      Supplier<Directory> directory,
      Supplier<Set<PeerId>> reachable,
      BooleanSupplier leadsGroups,
      Function<DirectoryCommand, CompletionStage<DirectoryAnswer>> propose,
      CompletableFuture<Optional<String>> outcome) {}

  private final Environment environment;
  private boolean asking;

  /** Consecutive checks without progress. */
  private int blockedChecks;

  public static Behavior<Command> create(Environment environment) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> {
          timers.startTimerWithFixedDelay(Check.INSTANCE, Duration.ZERO, CHECK_EVERY);
          return new Decommission(context, environment);
        }));
  }

  private Decommission(ActorContext<Command> context, Environment environment) {
    super(context);
    this.environment = environment;
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessageEquals(Check.INSTANCE, this::onCheck)
        .onMessage(Answered.class, this::onAnswered)
        .build();
  }

  private Behavior<Command> onCheck() {
    Directory directory = environment.directory().get();
    PeerEntry known = directory.peers().get(environment.self());
    if (known == null) {
      environment.outcome().complete(Optional.empty());
      return Behaviors.stopped();
    }
    if (known.state() == Directory.PeerStatus.LEAVING && nobodyStays(directory)) {
      environment
          .outcome()
          .complete(Optional.of("no reachable peer stays in the mesh to take over its replicas"));
      return Behaviors.stopped();
    }
    Optional<String> obstacle = obstacle(directory);
    blockedChecks = obstacle.isPresent() ? blockedChecks + 1 : 0;
    if (blockedChecks > MAX_BLOCKED_CHECKS) {
      environment.outcome().complete(obstacle);
      return Behaviors.stopped();
    }
    if (known.state() != Directory.PeerStatus.LEAVING && !asking) {
      asking = true;
      getContext()
          .pipeToSelf(
              environment.propose().apply(new DirectoryCommand.Leave(environment.self())),
              (answer, failure) ->
                  new Answered(failure == null ? answer.refusal() : Optional.empty()));
    }
    return this;
  }

  /**
   * Returns what blocks the hand-over of the replicas. Returns empty while this peer leads a group,
   * because the peer can still make progress by giving up the leadership.
   */
  private Optional<String> obstacle(Directory directory) {
    return environment.leadsGroups().getAsBoolean()
        ? Optional.empty()
        : DecommissionProgress.stuckReason(
            directory, environment.self(), environment.reachable().get());
  }

  /** Returns true when all reachable peers are leaving, for example in a shutdown of the mesh. */
  private boolean nobodyStays(Directory directory) {
    Set<PeerId> stay = new HashSet<>(directory.ringZones().keySet());
    stay.retainAll(environment.reachable().get());
    return stay.isEmpty();
  }

  /** Handles the answer of group 0. If there was none, the next check repeats the proposal. */
  private Behavior<Command> onAnswered(Answered answered) {
    asking = false;
    if (answered.refusal().isPresent()) {
      environment.outcome().complete(answered.refusal());
      return Behaviors.stopped();
    }
    return this;
  }
}
