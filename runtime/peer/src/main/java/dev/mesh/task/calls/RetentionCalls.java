package dev.mesh.task.calls;

import dev.mesh.failures.Failures;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.actor.LedgerClient;
import dev.mesh.task.data.RetentionRule;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Sets and reads the retentions of kinds, which every ledger keeps for itself. */
record RetentionCalls(LedgerClient ledgers) {
  private static final String FEATURE = "retentions of kinds";

  CompletionStage<List<RetentionRule>> set(String kind, Optional<Duration> retention) {
    long millis = retention.map(RetentionCalls::checkedMillis).orElse(0L);
    return store(new KindRetention(kind, KindRetention.Source.OPERATOR, millis))
        .thenCompose(stored -> get());
  }

  private static long checkedMillis(Duration retention) {
    if (retention.compareTo(Duration.ofMillis(KindRetention.MIN_MILLIS)) < 0
        || retention.compareTo(Duration.ofMillis(KindRetention.MAX_MILLIS)) > 0) {
      throw new InvalidTaskException("retention %s is not in 1s to 3650d".formatted(retention));
    }
    return retention.toMillis();
  }

  CompletionStage<Void> store(KindRetention retention) {
    Task.checkKind(retention.kind());
    return ledgers
        .needing(
            Behaviour.ARCHIVE,
            FEATURE,
            () -> ledgers.callAll(number -> new OperatorCall.SetRetention(number, retention)))
        .exceptionallyCompose(failure ->
            CompletableFuture.failedStage(explain("retention", retention.kind(), failure)))
        .thenRun(() -> {});
  }

  /** Explains the failure of a call that gives a kind a property in all ledgers. */
  static Throwable explain(String property, String kind, Throwable failure) {
    return Failures.unwrap(failure) instanceof TasksException it && it.code() == Code.UNAVAILABLE
        ? new TasksException(
            Code.UNAVAILABLE,
            "only some ledgers may have the %s of kind '%s'; repeat the call"
                .formatted(property, kind),
            false)
        : failure;
  }

  /** Returns the shortest retention of each kind, in case the ledgers differ. */
  CompletionStage<List<RetentionRule>> get() {
    return ledgers
        .needing(Behaviour.ARCHIVE, FEATURE, () -> ledgers.callAll(OperatorCall.GetRetentions::new))
        .thenApply(RetentionCalls::merge);
  }

  private static List<RetentionRule> merge(List<Answer> answers) {
    Map<String, KindRetention> all = new TreeMap<>();
    for (Answer answer : answers) {
      for (KindRetention it : ((Answer.Retentions) answer).kinds()) {
        all.merge(it.kind(), it, (one, other) -> one.millis() <= other.millis() ? one : other);
      }
    }
    return all.values().stream().map(RetentionRule::of).toList();
  }
}
