package dev.mesh.task.calls;

import dev.mesh.protocols.tasks.activity.KindActivity;
import dev.mesh.protocols.tasks.books.DeskSettings;
import dev.mesh.protocols.tasks.ledger.Counts;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.actor.LedgerClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Adds up the counts and the activity that the leaders of all ledgers report. */
final class KindCounts {
  private final LedgerClient ledgers;
  private final DeskSettings settings;

  KindCounts(LedgerClient ledgers, DeskSettings settings) {
    this.ledgers = ledgers;
    this.settings = settings;
  }

  CompletionStage<TaskCounts> get() {
    return addAfter("", new ArrayList<>());
  }

  CompletionStage<List<KindActivity>> activity(List<String> kinds) {
    return ledgers
        .callAll(number -> new ListCall.GetActivity(number, kinds))
        .thenApply(all -> {
          Map<String, KindActivity> sums = new LinkedHashMap<>();
          all.stream()
              .flatMap(part -> ((Answer.Activity) part).kinds().stream())
              .forEach(it -> sums.merge(it.kind(), it, KindActivity::plus));
          return List.copyOf(sums.values());
        });
  }

  /** Adds the kinds after a name to {@code found}. Very many kinds take several answers. */
  private CompletionStage<TaskCounts> addAfter(String name, List<TaskCounts.Kind> found) {
    return ledgers
        .callAll(number -> new ListCall.GetCounts(number, name))
        .thenApply(
            all -> Answer.Counted.merge(all.stream().map(Answer.Counted.class::cast).toList()))
        .thenCompose(part -> {
          part.kinds().forEach(it -> found.add(kind(it)));
          return part.isCut()
              ? addAfter(found.get(found.size() - 1).name(), found)
              : CompletableFuture.completedStage(
                  new TaskCounts(found, retention(part.retention())));
        });
  }

  private static TaskCounts.Kind kind(Answer.KindCounts kind) {
    Counts counts = kind.counts();
    return new TaskCounts.Kind(
        kind.kind(),
        new TaskCounts.States(
            counts.get(Counter.WAITING),
            counts.get(Counter.HELD),
            counts.get(Counter.COMPLETED),
            counts.get(Counter.FAILED),
            counts.get(Counter.CANCELLED),
            counts.get(Counter.EXPIRED),
            kind.awarded()),
        new TaskCounts.Totals(
            counts.get(Counter.COMPLETED_TOTAL),
            counts.get(Counter.FAILED_TOTAL),
            counts.get(Counter.PEER_FAILURES_TOTAL),
            counts.get(Counter.OUTSIDE_FAILURES_TOTAL)),
        Duration.ofMillis(kind.oldestWaitMillis()),
        counts.get(Counter.OPEN_BYTES),
        kind.usedShare());
  }

  private TaskCounts.Retention retention(Answer.Retention actual) {
    return new TaskCounts.Retention(
        period(actual.endedMillis(), settings.retentionMillis()),
        period(actual.failedMillis(), settings.failedRetentionMillis()),
        period(actual.idMillis(), 2 * settings.retentionMillis()));
  }

  private static TaskCounts.Period period(long actualMillis, long configuredMillis) {
    return new TaskCounts.Period(
        Duration.ofMillis(actualMillis), Duration.ofMillis(configuredMillis));
  }
}
