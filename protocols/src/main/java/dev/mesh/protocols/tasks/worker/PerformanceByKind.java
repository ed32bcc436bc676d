package dev.mesh.protocols.tasks.worker;

import dev.mesh.protocols.placement.Performance;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A worker's record of its recent runs, for each kind of task. The record is sent as part of the
 * worker's {@link WorkerReport.StandingBid}, so it survives a change of the ledger's leader.
 */
final class PerformanceByKind {
  /**
   * A kind is forgotten this long after its latest run. Otherwise a peer with bad results might
   * never get another task, and could never show that it has recovered.
   */
  static final long FORGET_AFTER_MILLIS = 600_000;

  private record Entry(Performance performance, long atMillis) {}

  private final Map<String, Entry> entries = new HashMap<>();

  /** Records a run. Ignores a run that has neither succeeded nor failed. */
  void record(String kind, Outcome outcome, double runMillis, long nowMillis) {
    if (outcome == Outcome.SUCCESS || outcome.isFailure()) {
      Entry known = entries.get(kind);
      Performance before = known == null ? Performance.UNTRIED : known.performance();
      Performance after =
          outcome == Outcome.SUCCESS ? before.afterSuccess(runMillis) : before.afterFailure();
      entries.put(kind, new Entry(after, nowMillis));
    }
  }

  void forgetOld(long nowMillis) {
    entries.values().removeIf(it -> nowMillis - it.atMillis() >= FORGET_AFTER_MILLIS);
  }

  Map<String, Performance> all() {
    return entries.entrySet().stream()
        .collect(Collectors.toMap(Map.Entry::getKey, it -> it.getValue().performance()));
  }
}
