package dev.mesh.task.schedule.service;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.Stages;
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
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Submits the tasks of runs to the ledger: of one {@link Attempt}, or of a backfill. */
final class Submitter {
  private static final int AT_ONCE = 20;

  private Submitter() {}

  /** Returns the outcome. The stage does not fail. */
  static CompletionStage<Result> submit(Tasks tasks, Attempt attempt, Instant now) {
    Run run = attempt.run();
    return attempt
        .unlessOpen()
        .map(id -> isOpen(tasks, id))
        .orElse(CompletableFuture.completedStage(false))
        .thenCompose(isOpen ->
            isOpen
                ? CompletableFuture.completedStage(run.with(Outcome.SKIPPED))
                : tasks.enqueue(taskOf(attempt, now)).thenApply(it -> run.with(Outcome.SUBMITTED)))
        .exceptionally(failure -> after(Failures.unwrap(failure), run))
        .thenApply(it ->
            it.outcome() == Outcome.SUBMITTED
                ? it.withKey(Job.decode(attempt.definition().job()).key())
                : it)
        .thenApply(outcome -> new Result(attempt.name(), outcome));
  }

  /** Submits the runs of a backfill until one fails, and returns the ids of their tasks. */
  static CompletionStage<List<String>> submitAll(
      Environment peer, Overview schedule, List<Run> runs) {
    Job job = Job.decode(schedule.definition().job());
    Optional<String> key = job.key();
    Function<Run, CompletionStage<String>> submit =
        run ->
            peer.tasks()
                .enqueue(job.task(run.taskId(schedule.name()), peer.meshTime().instant()))
                .handle((submitted, failure) -> {
                  if (failure != null && !isTakenId(Failures.unwrap(failure))) {
                    throw stoppedAt(run, Failures.unwrap(failure));
                  }
                  return run.withKey(key).taskId(schedule.name());
                });
    int atOnce = key.isPresent() ? 1 : AT_ONCE; // a key runs its tasks as they arrive
    return Stages.inLots(runs, atOnce, lot -> Stages.each(lot, submit))
        .thenApply(lots -> lots.stream().flatMap(List::stream).toList());
  }

  private static TasksException stoppedAt(Run run, Throwable failure) {
    return new TasksException(
        failure instanceof TasksException it ? it.code() : Code.UNAVAILABLE,
        "the backfill has stopped at %s, and is safe to repeat: %s"
            .formatted(Instant.ofEpochMilli(run.time()), Failures.describe(failure)),
        false);
  }

  private static Task taskOf(Attempt attempt, Instant now) {
    return Job.decode(attempt.definition().job()).task(attempt.run().taskId(attempt.name()), now);
  }

  private static CompletionStage<Boolean> isOpen(Tasks tasks, String id) {
    return tasks
        .get(id)
        .thenApply(Submitter::isOpen)
        .exceptionallyCompose(failure ->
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
  private static boolean isTakenId(Throwable failure) {
    return failure instanceof TasksException it
        && (it.code() == Code.CONFLICT || it.code() == Code.GONE);
  }

  private static Run after(Throwable failure, Run run) {
    if (isTakenId(failure)) {
      return run.with(Outcome.SUBMITTED);
    } else if (failure instanceof TasksException it && it.isTemporary()) {
      return run;
    }
    return run.refused(Failures.describe(failure));
  }
}
