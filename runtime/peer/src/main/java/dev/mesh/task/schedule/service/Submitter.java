package dev.mesh.task.schedule.service;

import dev.mesh.failures.Failures;
import dev.mesh.task.Task;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.schedule.rules.Run;
import dev.mesh.task.schedule.rules.Run.Outcome;
import dev.mesh.task.schedule.rules.Submissions.Attempt;
import dev.mesh.task.schedule.rules.Submissions.Result;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Carries out an {@link Attempt} with calls to the ledger. */
final class Submitter {
  private Submitter() {}

  /** Returns the outcome. The stage does not fail. */
  static CompletionStage<Result> submit(Tasks tasks, Attempt attempt, Instant now) {
    Run run = attempt.run();
    return attempt
        .unlessOpen()
        .map(id -> isOpen(tasks, id))
        .orElse(CompletableFuture.completedStage(false))
        .thenCompose(
            isOpen ->
                isOpen
                    ? CompletableFuture.completedStage(run.with(Outcome.SKIPPED))
                    : tasks
                        .enqueue(taskOf(attempt, now))
                        .thenApply(it -> run.with(Outcome.SUBMITTED)))
        .exceptionally(failure -> after(Failures.unwrap(failure), run))
        .thenApply(
            it ->
                it.outcome() == Outcome.SUBMITTED
                    ? it.withKey(Job.decode(attempt.definition().job()).key())
                    : it)
        .thenApply(outcome -> new Result(attempt.name(), outcome));
  }

  private static Task taskOf(Attempt attempt, Instant now) {
    return Job.decode(attempt.definition().job()).task(attempt.run().taskId(attempt.name()), now);
  }

  private static CompletionStage<Boolean> isOpen(Tasks tasks, String id) {
    return tasks
        .get(id)
        .thenApply(Submitter::isOpen)
        .exceptionallyCompose(
            failure ->
                isUnknownTask(failure)
                    ? CompletableFuture.completedStage(false)
                    : CompletableFuture.failedStage(failure));
  }

  private static boolean isOpen(TaskView task) {
    return !current(task).status().terminal();
  }

  /** Returns {@code task}, or throws if the view may be out of date. */
  static TaskView current(TaskView task) {
    if (task.stale()) {
      throw new TasksException(Code.READ_ONLY, "this peer reaches no majority");
    }
    return task;
  }

  static boolean isUnknownTask(Throwable failure) {
    return Failures.unwrap(failure) instanceof TasksException it
        && (it.code() == Code.NOT_FOUND || it.code() == Code.GONE);
  }

  /** A taken id means that an earlier attempt has succeeded; its deadline may differ. */
  private static Run after(Throwable failure, Run run) {
    if (failure instanceof TasksException it) {
      if (it.code() == Code.CONFLICT || it.code() == Code.GONE) {
        return run.with(Outcome.SUBMITTED);
      } else if (it.isTemporary()) {
        return run;
      }
    }
    return run.refused(Failures.describe(failure));
  }
}
