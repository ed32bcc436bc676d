package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.tasks.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.WorkerReport.Result;
import dev.mesh.protocols.tasks.desk.Desk.RunCounts;
import dev.mesh.protocols.tasks.desk.Drafts.AfterCommit;
import dev.mesh.protocols.tasks.desk.Drafts.Draft;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Decides what follows from the result of a handler: the end of the task, a retry after a pause, or
 * a wait. A result is confirmed to its worker when the log has committed that decision.
 */
final class Results {
  private final Desk desk;
  private final LedgerState state;
  private final DeskSettings settings;
  private final RandomSource random;
  private Map<PeerId, RunCounts> runs = new LinkedHashMap<>();

  Results(Desk desk, LedgerState state, DeskSettings settings, RandomSource random) {
    this.desk = desk;
    this.state = state;
    this.settings = settings;
    this.random = random;
  }

  /** Returns the number of runs by worker since the last call. */
  Map<PeerId, RunCounts> takeRuns() {
    Map<PeerId, RunCounts> taken = runs;
    runs = new LinkedHashMap<>();
    return taken;
  }

  void receive(WorkerAccount worker, Result result) {
    Optional<TaskRecord> task =
        state.openTask(result.id()).filter(it -> it.accepts(result.token()));
    if (result.outcome() == Outcome.STEP) {
      storeStep(worker, result);
    } else if (task.isPresent() && result.outcome() == Outcome.SUSPENDED) {
      suspend(worker, result);
    } else if (task.isPresent()) {
      settle(task.get(), result, verdict -> settled(worker, result, verdict));
    } else {
      worker.confirm(result.id(), result.token());
    }
  }

  /** Stores a step, or stops the run if its task has ended or moved to another worker. */
  private void storeStep(WorkerAccount worker, Result result) {
    Steps.Step step = Steps.Step.fromBytes(result.output());
    Draft draft = desk.draft();
    draft.entry.step(result.id(), result.token(), step);
    draft.then(
        verdict -> {
          if (verdict == Verdict.DONE) {
            worker.stored(result.id(), result.token(), step.name());
          } else {
            worker.revoke(result.id(), result.token());
          }
        });
  }

  private void suspend(WorkerAccount worker, Result result) {
    Steps.Wait wait = Steps.Wait.fromBytes(result.output());
    long until = desk.now() + Math.min(wait.millis(), Long.MAX_VALUE - desk.now());
    Draft draft = desk.draft();
    draft.entry.suspend(result.id(), result.token(), wait, until);
    draft.then(verdict -> worker.confirm(result.id(), result.token()));
  }

  /**
   * Writes a retry or the end of the task, depending on the handler's result.
   *
   * @param then the action to run when the change is committed
   */
  void settle(TaskRecord task, Result result, AfterCommit then) {
    int failures = task.tries().failures();
    if (result.outcome() == Outcome.FAILURE && failures < task.content().readSpec().retries()) {
      retry(result, failures + 1, then);
    } else {
      Status status = result.outcome() == Outcome.SUCCESS ? Status.COMPLETED : Status.FAILED;
      End end = new End(status, result.output(), result.startedAt(), desk.wall());
      desk.end(task, result.token(), end, then);
    }
  }

  private void retry(Result result, int failures, AfterCommit then) {
    long notBefore = desk.now() + backoff(failures);
    Draft draft = desk.draft();
    draft.entry.retry(result.id(), result.token(), result.output().asUtf8(), notBefore);
    draft.then(then);
  }

  /**
   * Returns the pause before the next retry: exponential backoff, shortened at random by up to
   * half.
   */
  private long backoff(int failures) {
    long pause = settings.backoff().after(failures).toMillis();
    return random.between(pause / 2, pause);
  }

  private void settled(WorkerAccount worker, Result result, Verdict verdict) {
    worker.confirm(result.id(), result.token());
    if (verdict == Verdict.DONE) {
      boolean success = result.outcome() == Outcome.SUCCESS;
      runs.merge(worker.peer(), new RunCounts(success ? 1 : 0, success ? 0 : 1), RunCounts::plus);
    }
  }
}
