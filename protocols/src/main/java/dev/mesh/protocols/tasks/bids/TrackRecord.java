package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.tasks.activity.WorkerName;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** One worker's tries, as this leader has seen them. All bids of a program share one record. */
final class TrackRecord {
  /** Beyond so many kinds, the one that was tried first is forgotten. */
  private static final int MAX_KINDS = 2_000;

  final WorkerName name;
  private final Map<String, KindRecord> kinds = new LinkedHashMap<>();

  TrackRecord(WorkerName name) {
    this.name = name;
  }

  Optional<KindRecord> find(String kind) {
    return Optional.ofNullable(kinds.get(kind));
  }

  KindRecord of(String kind) {
    if (kinds.size() >= MAX_KINDS && !kinds.containsKey(kind)) {
      kinds.remove(kinds.keySet().iterator().next());
    }
    return kinds.computeIfAbsent(kind, any -> new KindRecord());
  }

  Set<String> kinds() {
    return kinds.keySet();
  }

  /** Returns the share of good recent tries, as the mean of the kinds. */
  double successRate() {
    return kinds.values().stream()
        .mapToDouble(it -> it.performance().successRate())
        .average()
        .orElse(1);
  }
}
