package dev.mesh.task.calls;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.actor.LedgerClient;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Pauses and resumes kinds of tasks in all ledgers. Ledger 0 is written first, and decides between
 * a pause and a resume that overlap: after writing the other ledgers, a caller reads ledger 0
 * again, and copies its state to the others if that state has changed.
 */
final class PausedKinds {
  private static final int MAX_COPIES = 5;

  private final LedgerClient ledgers;

  PausedKinds(LedgerClient ledgers) {
    this.ledgers = ledgers;
  }

  /**
   * Returns the kinds that are paused in any ledger, so that half a change does not stay hidden.
   */
  CompletionStage<List<String>> get() {
    return ledgers
        .callAll(OperatorCall.GetPaused::new)
        .thenApply(
            all -> all.stream().flatMap(it -> kinds(it).stream()).distinct().sorted().toList());
  }

  /** Returns the paused kinds when all ledgers have the change. */
  CompletionStage<List<String>> set(String kind, boolean paused) {
    CompletionStage<List<String>> first = write(0, kind, paused);
    return ledgers.count() == 1
        ? first
        : first.thenCompose(kinds ->
            copy(kind, paused, MAX_COPIES)
                .exceptionallyCompose(failure -> incomplete(kind, Failures.describe(failure))));
  }

  private CompletionStage<List<String>> copy(String kind, boolean paused, int copiesLeft) {
    if (copiesLeft == 0) {
      return CompletableFuture.failedStage(
          new TasksException(Code.CONFLICT, "other callers keep pausing and resuming it"));
    }
    return Stages.each(ledgers.all().subList(1, ledgers.count()), it -> write(it, kind, paused))
        .thenCompose(written -> ledgers.call(0, OperatorCall.GetPaused::new, Duration.ZERO))
        .thenApply(PausedKinds::kinds)
        .thenCompose(kinds ->
            kinds.contains(kind) == paused
                ? CompletableFuture.completedStage(kinds)
                : copy(kind, !paused, copiesLeft - 1));
  }

  private static CompletionStage<List<String>> incomplete(String kind, String cause) {
    String message =
        "kind '%s' may be paused in only some of the ledgers; repeat the call (%s)"
            .formatted(kind, cause);
    return CompletableFuture.failedStage(new TasksException(Code.UNAVAILABLE, message, false));
  }

  private CompletionStage<List<String>> write(int ledger, String kind, boolean paused) {
    return ledgers
        .call(ledger, number -> new OperatorCall.SetPaused(number, kind, paused), Duration.ZERO)
        .thenApply(PausedKinds::kinds);
  }

  private static List<String> kinds(Answer answer) {
    return ((Answer.Paused) answer).kinds();
  }
}
