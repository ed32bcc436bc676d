package dev.mesh.decision.service;

import dev.mesh.failures.Failures;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.protocols.decision.DecisionCommand;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;

/**
 * Compares the decisions of {@link VoteKind} with their tasks, at the leader of the decisions.
 *
 * <pre>
 *                    the task waits    the task has ended, or is gone
 * decision open      -                 withdraw the decision
 * decision ended     signal the task   mark it as delivered, so that the table may drop it
 * </pre>
 *
 * <p>The leader looks when a decision begins and when it ends, and then after pauses that double.
 * Each look can be repeated, so a new leader simply begins again. Thread-safe.
 */
final class VoteWatch {
  private static final long FIRST_PAUSE_MILLIS = 1_000;
  private static final long LONGEST_PAUSE_MILLIS = 600_000;
  private static final int MAX_LOOKS_UNDER_WAY = 256;

  private record Key(String decision, boolean isOpen) {}

  private static final class Timer {
    volatile long dueMillis = Long.MIN_VALUE;
    volatile long pauseMillis = FIRST_PAUSE_MILLIS;
  }

  private final CompletionStage<Tasks> tasks;
  private final RaftProtocol raft;
  private final Semaphore looks = new Semaphore(MAX_LOOKS_UNDER_WAY);
  private Map<Key, Timer> timers = Map.of();

  VoteWatch(CompletionStage<Tasks> tasks, RaftProtocol raft) {
    this.tasks = tasks;
    this.raft = raft;
  }

  /** Begins the looks that are due, first those at ended decisions. */
  synchronized void tick(List<Decision> awaited, long monotonicMillis) {
    Map<Key, Timer> before = timers;
    timers = new HashMap<>();
    for (Decision decision :
        awaited.stream().sorted(Comparator.comparing(Decision::isOpen)).toList()) {
      Key key = new Key(decision.id(), decision.isOpen());
      Timer timer = before.getOrDefault(key, new Timer());
      timers.put(key, timer);
      if (monotonicMillis >= timer.dueMillis && looks.tryAcquire()) {
        timer.dueMillis = Long.MAX_VALUE;
        tasks
            .thenCompose(ready -> look(ready, decision))
            .whenComplete((done, failure) -> {
              long pauseMillis = failure == null ? timer.pauseMillis : FIRST_PAUSE_MILLIS;
              timer.pauseMillis = Math.min(2 * pauseMillis, LONGEST_PAUSE_MILLIS);
              timer.dueMillis = monotonicMillis + pauseMillis;
              looks.release();
            });
      }
    }
  }

  private CompletionStage<?> look(Tasks ready, Decision decision) {
    return ready
        .get(decision.motion().task().orElseThrow())
        .<CompletionStage<?>>handle((task, failure) -> {
          if (failure == null) {
            return compare(ready, decision, task);
          }
          return isGone(failure) ? release(decision) : CompletableFuture.failedStage(failure);
        })
        .thenCompose(action -> action);
  }

  private CompletionStage<?> compare(Tasks ready, Decision decision, TaskView task) {
    boolean canBeRetried = task.status() == TaskStatus.FAILED;
    if (task.stale()) {
      throw DecisionService.unanswered("the task's ledger has no majority", false);
    } else if ((task.status().terminal() && !canBeRetried)
        || !VoteKind.hasAskedFor(task, decision.id())) {
      return release(decision);
    }
    return decision.isOpen() || canBeRetried
        ? CompletableFuture.completedStage(task)
        : ready.queueSignal(task.id(), VoteKind.SIGNAL, decision.id(), new byte[0]);
  }

  private CompletionStage<?> release(Decision decision) {
    String note = "was asked for by task " + decision.motion().task().orElseThrow();
    return decision.isOpen()
        ? raft.withdraw(decision.id())
        : raft.apply(new DecisionCommand.Delivered(decision.id(), note));
  }

  private static boolean isGone(Throwable failure) {
    return Failures.unwrap(failure) instanceof TasksException it
        && (it.code() == TasksException.Code.NOT_FOUND || it.code() == TasksException.Code.GONE);
  }
}
