package dev.mesh.protocols.tasks.bids;

import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * The workers that can stand in for one that fails at a kind. A worker is sound if it is present,
 * does not fail often itself, and does not hang. Times are by the steady clock.
 */
record SoundWorkers(List<KindRecord> records) {
  /** A worker that hangs looks like one with long tasks, so the wait for either has this bound. */
  private static final long PATIENCE_MILLIS = 3_600_000;

  static SoundWorkers among(Stream<Contender> workers, String kind) {
    return new SoundWorkers(
        workers
            .filter(it -> it.isSound(kind))
            .map(it -> it.record.find(kind).orElseGet(KindRecord::new))
            .toList());
  }

  boolean isEmpty() {
    return records.isEmpty();
  }

  /** Returns the usual share of failures. Two broken workers must not excuse each other. */
  double failureRate() {
    List<KindRecord> trusted = records.stream().filter(it -> !it.isNearRest()).toList();
    return (trusted.isEmpty() ? records : trusted)
        .stream().mapToDouble(KindRecord::failureRate).average().orElseThrow();
  }

  /** Returns the usual time of a good try at the slowest worker; 0 if there has been none. */
  long runMillis() {
    return greatest(it -> (long) it.performance().runMillis().orElse(0));
  }

  /** Returns how long a task may wait for these workers. */
  long patienceMillis() {
    return patienceFor(runMillis());
  }

  /** Returns how long a worker with tasks of this length may be busy before it counts as hung. */
  static long patienceFor(long runMillis) {
    return Math.max(PATIENCE_MILLIS, 2 * runMillis);
  }

  long succeededAt() {
    return greatest(KindRecord::succeededAt);
  }

  long goodTryBeganAt() {
    return greatest(KindRecord::goodTryBeganAt);
  }

  private long greatest(ToLongFunction<KindRecord> value) {
    return records.stream().mapToLong(value).max().orElse(0);
  }
}
