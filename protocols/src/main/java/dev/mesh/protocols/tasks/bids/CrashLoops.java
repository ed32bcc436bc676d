package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.placement.Heat;
import dev.mesh.protocols.tasks.activity.WorkerName;
import dev.mesh.protocols.tasks.activity.WorkerView;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the kinds whose workers start, take tasks and crash, again and again. A program may have a
 * new name after each start, so the losses are counted by kind. A loss counts only if its worker
 * has started after the previous counted one, so killing many workers at once is no loop.
 */
final class CrashLoops {
  private static final int LOSSES_OF_LOOP = 3;

  /** A loop is over after this time without a loss that counts. */
  private static final long OVER_AFTER_MILLIS = 600_000;

  private static final int MAX_KINDS = 2_000;

  /** The number of losses in a row, and the latest one. */
  private record Losses(int count, long at, WorkerName worker, String why) {}

  private final LedgerClock clock;
  private final Map<String, Losses> byKind = new LinkedHashMap<>();

  CrashLoops(LedgerClock clock) {
    this.clock = clock;
  }

  /** Notes that a worker was lost while it held a task. */
  void lost(Contender worker, TaskRecord task, String why) {
    forgetEnded();
    WorkerName name = worker.record.name;
    // The record of a bare name outlives its programs, so only the claim tells of a start.
    long startedAt =
        name.isOutside() && name.instance().isEmpty()
            ? clock.steady() - (clock.wall() - task.award().orElseThrow().at())
            : worker.record.since;
    String kind = task.content().readKind();
    Losses earlier = byKind.get(kind);
    if (earlier == null ? byKind.size() < MAX_KINDS : startedAt >= earlier.at()) {
      byKind.put(
          kind, new Losses(earlier == null ? 1 : earlier.count() + 1, clock.steady(), name, why));
    }
  }

  private void forgetEnded() {
    byKind.values().removeIf(it -> clock.steady() - it.at() >= OVER_AFTER_MILLIS);
  }

  /** Returns the latest lost worker of each loop. */
  List<WorkerView> views() {
    forgetEnded();
    return byKind.entrySet().stream()
        .filter(it -> it.getValue().count() >= LOSSES_OF_LOOP)
        .map(it -> view(it.getKey(), it.getValue()))
        .toList();
  }

  private WorkerView view(String kind, Losses losses) {
    return new WorkerView(
        losses.worker(),
        List.of(),
        0,
        0,
        Heat.UNKNOWN_PERCENT,
        1,
        clock.steady() - losses.at(),
        false,
        false,
        List.of(new WorkerView.Kind(kind, 0, 0, 0, WorkerView.Health.CRASHING, losses.why())));
  }
}
