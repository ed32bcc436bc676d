package dev.mesh.task.calls;

import dev.mesh.clock.MeshClock;
import dev.mesh.failures.Failures;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.task.TaskGroup;
import dev.mesh.task.TasksException;
import dev.mesh.task.actor.LedgerClient;
import dev.mesh.task.ledger.LedgerRefusals;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Counts, awaits and cancels task groups, whose tasks may be in all ledgers.
 *
 * <p>The ledgers answer at different moments. A task may add a task to a ledger that has answered
 * already, and then end. So a group counts as ended only when two rounds of answers agree.
 */
final class GroupCalls {
  /** After the wait is over, a group that seems to have ended gets at most this many rounds. */
  private static final int MAX_LATE_ROUNDS = 3;

  /** How long a cancel waits for its end. HTTP clients give an answer 30 s. */
  private static final Duration CANCEL_WAIT = Duration.ofSeconds(20);

  private final LedgerClient ledgers;

  GroupCalls(LedgerClient ledgers) {
    this.ledgers = ledgers;
  }

  /** Returns a group when all its tasks have ended, or after {@code wait}. */
  CompletionStage<TaskGroup> await(String name, Duration wait) {
    return await(name, MeshClock.monotonicMillis(), wait, Optional.empty(), MAX_LATE_ROUNDS);
  }

  private CompletionStage<TaskGroup> await(
      String name, long startMillis, Duration wait, Optional<TaskGroup> before, int lateRounds) {
    long left = Math.max(0, wait.toMillis() - (MeshClock.monotonicMillis() - startMillis));
    return askAll(name, number -> new Call.GetGroup(number, name, left), Duration.ofMillis(left))
        .thenCompose(group -> {
          boolean hasEnded = group.open() == 0 && before.equals(Optional.of(group));
          boolean isOver = left == 0 && (group.open() > 0 || lateRounds == 1);
          int rounds = left == 0 ? lateRounds - 1 : lateRounds;
          return ledgers.count() == 1 || hasEnded || isOver
              ? CompletableFuture.completedStage(group)
              : await(name, startMillis, wait, Optional.of(group), rounds);
        });
  }

  /**
   * Cancels the open tasks of a group. Returns the group when they have ended, or with the counts
   * so far after {@link #CANCEL_WAIT}.
   */
  CompletionStage<TaskGroup> cancel(String name, Function<Long, Call> make) {
    return cancel(name, make, MeshClock.monotonicMillis());
  }

  /**
   * Repeats the call, because a ledger answers it within seconds, and level 1 does not store it.
   */
  private CompletionStage<TaskGroup> cancel(
      String name, Function<Long, Call> make, long startMillis) {
    return askAll(name, make, Duration.ZERO)
        .thenCompose(group ->
            group.open() == 0 || MeshClock.monotonicMillis() - startMillis >= CANCEL_WAIT.toMillis()
                ? CompletableFuture.completedStage(group)
                : cancel(name, make, startMillis)
                    .exceptionallyCompose(failure -> unlessForgotten(failure, group)));
  }

  /** A group may be forgotten as soon as it has ended, if ended tasks have little space. */
  private static CompletionStage<TaskGroup> unlessForgotten(Throwable failure, TaskGroup last) {
    return Failures.unwrap(failure) instanceof TasksException it
            && it.code() == TasksException.Code.NOT_FOUND
        ? CompletableFuture.completedStage(
            new TaskGroup(
                last.name(),
                0,
                last.completed(),
                last.failed(),
                last.cancelled() + last.open(),
                last.expired()))
        : CompletableFuture.failedStage(failure);
  }

  private CompletionStage<TaskGroup> askAll(String name, Function<Long, Call> make, Duration wait) {
    Optional<TasksException> refusal = ledgers.refusal();
    if (refusal.isPresent()) {
      return CompletableFuture.failedStage(refusal.get());
    }
    Optional<Duration> limit = Optional.of(wait.plus(LedgerClient.ANSWER_TIMEOUT));
    return Stages.each(ledgers.all(), ledger -> ledgers.open(ledger, make, limit))
        .thenApply(answers -> sum(name, answers));
  }

  /** Adds up the answers. Throws if no ledger knows the group. */
  private static TaskGroup sum(String name, List<Answer> answers) {
    return answers.stream()
        .filter(it -> !(it instanceof Answer.Refused no && no.reason() == Answer.Reason.NOT_FOUND))
        .map(answer -> ((Answer.FoundGroup) LedgerRefusals.accepted(answer)).group())
        .map(it -> named(name, it))
        .reduce(GroupCalls::plus)
        .orElseThrow(() -> LedgerRefusals.exception((Answer.Refused) answers.get(0)));
  }

  static TaskGroup named(String name, dev.mesh.protocols.tasks.ledger.TaskGroup it) {
    return new TaskGroup(
        name, it.open(), it.completed(), it.failed(), it.cancelled(), it.expired());
  }

  static TaskGroup plus(TaskGroup one, TaskGroup other) {
    return new TaskGroup(
        one.name(),
        one.open() + other.open(),
        one.completed() + other.completed(),
        one.failed() + other.failed(),
        one.cancelled() + other.cancelled(),
        one.expired() + other.expired());
  }
}
