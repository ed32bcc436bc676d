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

  /** When the leader has first heard from the worker, by the steady clock. */
  final long since;

  /** Whether the worker says how its tries go. */
  boolean tellsTries;

  private final Map<String, KindRecord> kinds = new LinkedHashMap<>();

  /**
   * The slots of each kind that a program has claimed alone. Idle kinds may later share a claim,
   * which tells only the slots of one.
   */
  private final Map<String, Integer> ownSlots = new LinkedHashMap<>();

  TrackRecord(WorkerName name, long since) {
    this.name = name;
    this.since = since;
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

  /** Notes the slots that a claim for these kinds has told. */
  void noteSlots(Set<String> claimed, int slots) {
    ownSlots.entrySet().removeIf(it -> claimed.contains(it.getKey()) && it.getValue() != slots);
    if (claimed.size() == 1 && slots > 0 && ownSlots.size() < MAX_KINDS) {
      ownSlots.put(claimed.iterator().next(), slots);
    }
  }

  /** Returns 0 unless the kind is known to have slots of its own. */
  int ownSlots(String kind) {
    return ownSlots.getOrDefault(kind, 0);
  }

  /**
   * Returns whether a kind is one of several with their own slots. One may be the first of a pool.
   */
  boolean isApart(String kind) {
    return ownSlots.size() > 1 && ownSlots.containsKey(kind);
  }

  /** Returns the share of good recent tries, as the mean of the kinds. */
  double successRate() {
    return kinds.values().stream()
        .mapToDouble(it -> it.performance().successRate())
        .average()
        .orElse(1);
  }
}
