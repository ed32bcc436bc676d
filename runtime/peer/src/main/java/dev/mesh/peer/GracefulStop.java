package dev.mesh.peer;

import dev.mesh.events.PeerMode;
import dev.mesh.groups.calls.CallsUnderWay;
import dev.mesh.peer.settings.StopSettings;
import dev.mesh.peer.state.PeerState;
import dev.mesh.persistence.OpenCalls;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops a peer in the phases of Pekko's coordinated shutdown. Thread-safe.
 *
 * <pre>
 * before-service-unbind          {@link #begin}: the grace period begins; no new tasks
 * service-*                      the application answers its last requests, and still calls the mesh
 * before-cluster-shutdown        {@link #finish}: running tasks and calls end; the peer may leave the mesh
 *                                {@link #handOver}: other peers take the rest
 * before-actor-system-terminate  the peer leads no group
 * </pre>
 *
 * <p>The mesh has no phase of its own, because only the order of the class path would decide
 * whether Pekko's phases depend on it.
 */
public final class GracefulStop {
  /** The phase that waits for the tasks. {@code reference.conf} raises its time-out. */
  public static final String PHASE = CoordinatedShutdown.PhaseBeforeClusterShutdown();

  private static final Logger LOG = LoggerFactory.getLogger(GracefulStop.class);
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(20);

  /** How long the shutdown of the actor system waits for other peers to take over leaderships. */
  private static final Duration RETIRE_TIMEOUT = Duration.ofSeconds(1);

  private final StopSettings settings;
  private final Peer peer;
  private final PeerState state;
  private final ActorRef<PeerGuardian.Command> guardian;
  private final OpenCalls calls;
  private final CallsUnderWay underWay;
  private final CoordinatedShutdown shutdown;

  /** Completes when this peer holds no task, and the ledgers have all its results. */
  private final CompletableFuture<Void> tasksEnded;

  private final CompletableFuture<Void> graceEnded;
  private final CompletableFuture<Void> finished;
  private final CompletableFuture<Void> retired;
  private volatile boolean hasBegun;
  private volatile boolean isAbandoned;

  GracefulStop(
      ActorSystem<?> system,
      StopSettings settings,
      Peer peer,
      ActorRef<PeerGuardian.Command> guardian) {
    this.settings = settings;
    this.peer = peer;
    this.state = peer.state();
    this.guardian = guardian;
    this.calls = OpenCalls.get(system);
    this.underWay = CallsUnderWay.get(system);
    this.shutdown = CoordinatedShutdown.get(system);
    this.tasksEnded = milestone();
    this.graceEnded = milestone();
    this.finished = milestone();
    this.retired = milestone();
  }

  private CompletableFuture<Void> milestone() {
    return calls.open((why, uncertain) -> new IllegalStateException(why));
  }

  /** Adds the tasks to the coordinated shutdown. */
  void register() {
    if (maxWait().compareTo(settings.maxDelay()) < 0) {
      LOG.warn(
          "A stop may need {} s for mesh.node.grace-period and leave-timeout, but is cut short"
              + " after {} s; raise pekko.coordinated-shutdown.phases.{}.timeout",
          settings.maxDelay().toSeconds(),
          maxWait().toSeconds(),
          PHASE);
    }
    addTask(CoordinatedShutdown.PhaseBeforeServiceUnbind(), "mesh-takes-no-tasks", this::begin);
    addTask(
        PHASE,
        "mesh-hands-over",
        () -> within(maxWait(), finish()).whenComplete((done, failure) -> handOver()));
    addTask(
        CoordinatedShutdown.PhaseBeforeActorSystemTerminate(),
        "mesh-has-retired",
        () -> within(RETIRE_TIMEOUT, retired));
  }

  private void addTask(String phase, String name, Supplier<CompletionStage<?>> task) {
    shutdown.addTask(phase, name, () -> task.get().handle((done, ended) -> Done.getInstance()));
  }

  /** Leaves a tenth of the phase's time, so that the hand-over begins before the next phase. */
  private Duration maxWait() {
    return Duration.ofMillis(shutdown.timeout(PHASE).toMillis() / 10 * 9);
  }

  /** Returns whether the stop has begun. The peer still answers calls. */
  public boolean hasBegun() {
    return hasBegun;
  }

  /** Completes when the peer waits for nothing any more, and hands over. Does not fail. */
  public CompletionStage<Void> finished() {
    return finished.exceptionally(ended -> null);
  }

  /** Ends the grace period now, or as soon as it begins. Other peers run the open tasks again. */
  public void endGracePeriod() {
    graceEnded.complete(null);
  }

  /** Makes the stop skip the grace period and the leave, because the process is broken. */
  public void abandon() {
    isAbandoned = true;
  }

  /** Does nothing the second time. A shutdown can start at any phase. */
  private synchronized CompletionStage<Void> begin() {
    if (!hasBegun) {
      hasBegun = true;
      guardian.tell(new PeerGuardian.FinishTasks(tasksEnded));
      graceEnded.completeOnTimeout(null, settings.gracePeriod().toMillis(), TimeUnit.MILLISECONDS);
      calls.runAfter(Duration.ofSeconds(1), this::logWait);
    }
    return CompletableFuture.completedStage(null);
  }

  private void logWait() {
    if (!graceEnded.isDone()) {
      LOG.info(
          "This peer takes no new tasks; running tasks and calls have {} s to finish"
              + " (mesh.node.grace-period)",
          settings.gracePeriod().toSeconds());
    }
  }

  private CompletionStage<Void> finish() {
    begin();
    await(tasksEnded::isDone)
        .thenCompose(done -> awaitTaskCalls())
        .thenCompose(done -> await(underWay.toGroups().mark()))
        .thenCompose(done -> await(underWay.toGroups().mark())) // a read has two steps
        .thenRun(this::endGracePeriod);
    return graceEnded.thenCompose(done -> leaveIfWanted());
  }

  /** A lone peer waits for no further task, because nobody would run it. */
  private CompletionStage<Void> awaitTaskCalls() {
    return await(state.registry().size() > 1 ? underWay.toTasks().mark() : () -> true);
  }

  /** Completes when a condition holds, the grace period has ended, or waiting is of no use. */
  private CompletionStage<Void> await(BooleanSupplier condition) {
    return calls
        .repeat(CHECK_INTERVAL)
        .unless(() -> graceEnded.isDone() || !canStoreResults())
        .until(condition)
        .thenAccept(holds -> {});
  }

  private boolean canStoreResults() {
    return !isBroken()
        && peer.lifecycle().ready().isDone()
        && state.condition().mode() != PeerMode.READ_ONLY;
  }

  /** A downed member must not wait: the cluster starts its singletons and entities elsewhere. */
  private boolean isBroken() {
    return isAbandoned
        || peer.lifecycle().failed().isDone()
        || peer.lifecycle().systemObsolete().isDone()
        || shutdown
            .getShutdownReason()
            .equals(Optional.of(CoordinatedShutdown.clusterDowningReason()));
  }

  private CompletionStage<Void> leaveIfWanted() {
    if (!settings.leaveOnStop() || isBroken() || peer.lifecycle().left().isDone()) {
      return CompletableFuture.completedStage(null);
    }
    LOG.info("Leaving the mesh: copying this peer's replicas to other peers");
    return peer.leave()
        .toCompletableFuture()
        .orTimeout(settings.leaveTimeout().toMillis(), TimeUnit.MILLISECONDS)
        .handle((refusal, failure) -> {
          if (failure != null) {
            LOG.warn(
                "Stopping before this peer has left the mesh, after {} s"
                    + " (mesh.node.leave-timeout)",
                settings.leaveTimeout().toSeconds());
          } else if (refusal.isPresent()) {
            LOG.info("Stopping without leaving the mesh: {}", refusal.get());
          } else {
            LOG.info("This peer has left the mesh");
          }
          return null;
        });
  }

  /** Hands tasks and leaderships over while the system leaves the cluster. */
  private void handOver() {
    guardian.tell(new PeerGuardian.Retire(retired));
    finished.complete(null);
  }

  private static CompletionStage<Void> within(Duration limit, CompletionStage<Void> work) {
    return work.toCompletableFuture()
        .completeOnTimeout(null, limit.toMillis(), TimeUnit.MILLISECONDS);
  }
}
