package dev.mesh.alerts;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.tasks.caller.HandledFailures;
import dev.mesh.protocols.tasks.caller.RetryOrder;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.calls.NamedCalls;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BiPredicate;

/**
 * Runs the tasks of a {@link FailureGroup} again, in the {@link RetryOrder}. One call examines at
 * most {@value #MAX_EXAMINED} failed tasks, oldest first.
 */
public final class GroupRetry {
  static final int MAX_EXAMINED = 10_000;

  /** The most retries that are under way at once. */
  private static final int LOT = 100;

  /**
   * The outcome of one call.
   *
   * @param refused the number of tasks that the mesh would not run again
   * @param refusal the reason for the first of them
   * @param handled the number of tasks that were left out, see {@link HandledFailures}
   * @param next the cursor for another call; present if not all failed tasks were examined
   */
  public record Outcome(
      int retried, int refused, Optional<String> refusal, int handled, Optional<String> next) {}

  private final NamedCalls calls;
  private final Tasks tasks;
  private final Sight sight;
  private final BiPredicate<String, String> mayChange;
  private final String group;
  private final Map<String, List<String>> predecessors = new LinkedHashMap<>();
  private int pages;
  private int retried;
  private int refused;
  private int handled;
  private Optional<String> refusal = Optional.empty();

  private GroupRetry(
      NamedCalls calls, Sight sight, BiPredicate<String, String> mayChange, String group) {
    this.sight = sight;
    this.mayChange = mayChange;
    this.calls = calls;
    this.tasks = calls.tasks();
    this.group = group;
  }

  /**
   * Retries the tasks of a group. The stage fails if the mesh becomes unavailable; some tasks may
   * run again by then.
   *
   * @param mayChange says by id and kind whether the caller may retry a task that it sees
   * @param until leaves out tasks that were submitted or retried from then on. A task that fails
   *     again is thus not retried by the next call, too
   * @param after the cursor of the call before
   */
  public static CompletionStage<Outcome> run(
      NamedCalls calls,
      Sight sight,
      BiPredicate<String, String> mayChange,
      String group,
      Instant until,
      Optional<String> after) {
    TaskSearch all = TaskSearch.all().status(TaskStatus.FAILED).until(until).limit(Tasks.MAX_LIST);
    GroupRetry retry = new GroupRetry(calls, sight, mayChange, group);
    return retry
        .find(after.map(all::after).orElse(all))
        .thenCompose(next -> retry.retryAll().thenApply(done -> retry.outcome(next)));
  }

  /** Collects the tasks of the group, and returns the cursor if the bound has ended the search. */
  private CompletionStage<Optional<String>> find(TaskSearch search) {
    return sight
        .search(tasks, search)
        .thenCompose(page -> {
          for (TaskDetails task : page.tasks()) {
            if (FailedTask.of(task).group().equals(group)) {
              collect(task);
            }
          }
          pages++;
          return page.next().isPresent() && pages < MAX_EXAMINED / Tasks.MAX_LIST
              ? find(search.after(page.next().get()))
              : CompletableFuture.completedStage(page.next());
        });
  }

  private void collect(TaskDetails task) {
    if (mayChange.test(task.view().id(), task.view().kind())) {
      predecessors.put(task.view().id(), task.after());
    } else {
      refuse(
          "task '%s' is not of a kind that your token may start; retry its parent"
              .formatted(task.view().id()));
    }
  }

  private synchronized void refuse(String reason) {
    refused++;
    refusal = refusal.or(() -> Optional.of(reason));
  }

  private CompletionStage<?> retryAll() {
    CompletionStage<?> done = CompletableFuture.completedStage(null);
    for (List<String> round : RetryOrder.inRounds(predecessors)) {
      done =
          done.thenCompose(
              earlier -> Stages.inLots(round, LOT, lot -> Stages.each(lot, this::retry)));
    }
    return done;
  }

  private CompletionStage<Boolean> retry(String id) {
    return Stages.each(HandledFailures.witnessesOf(id), this::isMarked)
        .thenCompose(marks ->
            marks.contains(true)
                ? CompletableFuture.completedStage(leaveOut())
                : calls.retry(id).handle((task, failure) -> count(failure)));
  }

  private CompletionStage<Boolean> isMarked(String id) {
    return tasks
        .get(id)
        .handle((task, failure) -> {
          if (failure != null) {
            refusalIn(failure); // an ancestor may be gone
            return false;
          }
          return task.status() == TaskStatus.FAILED
              && HandledFailures.isMarked(
                  task.output().steps().stream().map(TaskView.Step::name).toList());
        });
  }

  private synchronized boolean leaveOut() {
    handled++;
    return false;
  }

  /** Counts an answer, and returns whether its task runs again. */
  private synchronized boolean count(Throwable failure) {
    if (failure == null) {
      retried++;
      return true;
    }
    refuse(refusalIn(failure).getMessage());
    return false;
  }

  /** Returns the mesh's refusal of a call. Throws any other failure. */
  private static TasksException refusalIn(Throwable failure) {
    Throwable cause = Failures.unwrap(failure);
    if (cause instanceof TasksException it && !isOutage(it)) {
      return it;
    }
    throw new CompletionException(cause);
  }

  private static boolean isOutage(TasksException failure) {
    return failure.code() == TasksException.Code.UNAVAILABLE
        || failure.code() == TasksException.Code.READ_ONLY;
  }

  private synchronized Outcome outcome(Optional<String> next) {
    return new Outcome(retried, refused, refusal, handled, next);
  }
}
