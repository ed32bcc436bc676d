package dev.mesh.task.cache;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The histories and the kept runs of a worker's waiting tasks. When there are too many, those that
 * have waited longest go first. A task leaves the cache for as long as it runs. Thread-safe.
 */
public final class RunCache {
  /**
   * A worker evicts its kept runs when the runs in all their slots are this old. Those may wait for
   * something that a kept run holds, and the ledger will soon give the kept tasks to others.
   */
  public static final long STANDSTILL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long UNASKED_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final int MAX_ASKED = 300;

  /** A shorter history is not worth that its task waits for this worker. */
  private static final int MIN_BYTES = 4 * 1024;

  /** The heap of an entry beyond its size in the ledger. */
  private static final int HEAP_OVERHEAD = 60;

  private record Key(RunCache cache, String task) {}

  // The workers of a JVM share these parts of its heap.
  private static final BoundedMap<Key, HistoryCopy> SHARED_HISTORIES =
      new BoundedMap<>(Runtime.getRuntime().maxMemory() / 8);
  private static final BoundedMap<HostedRun, HostedRun> SHARED_RUNS =
      new BoundedMap<>(Runtime.getRuntime().maxMemory() / 4);

  private final BoundedMap<Key, HistoryCopy> histories;
  private final BoundedMap<HostedRun, HostedRun> runsBySize;
  private final int minBytes;

  /** The parked runs by kind and task. */
  private final Map<String, Map<String, HostedRun>> parked = new HashMap<>();

  private volatile boolean isClosed;

  /** Creates the cache of a worker. */
  public RunCache() {
    this.histories = SHARED_HISTORIES;
    this.runsBySize = SHARED_RUNS;
    this.minBytes = MIN_BYTES;
  }

  /** Creates a cache with bounds of its own, for the histories from a size on. */
  public RunCache(int minBytes, long historyBytes, long runBytes) {
    this.histories = new BoundedMap<>(historyBytes);
    this.runsBySize = new BoundedMap<>(runBytes);
    this.minBytes = minBytes;
  }

  /** Returns a cache that keeps nothing. */
  public static RunCache none() {
    RunCache none = new RunCache(0, 0, 0);
    none.close();
    return none;
  }

  boolean isClosed() {
    return isClosed;
  }

  /** Keeps a history if that pays, and returns whether so. */
  boolean putHistory(String task, HistoryCopy copy) {
    long heap = copy.bytes() + (long) HEAP_OVERHEAD * copy.size();
    return !isClosed
        && copy.bytes() >= minBytes
        && !histories.put(new Key(this, task), copy, heap).contains(copy);
  }

  Optional<HistoryCopy> takeHistory(String task) {
    return histories.take(new Key(this, task));
  }

  /** Keeps a parked run, and evicts the oldest ones beyond {@code max} of its kind, or the heap. */
  void putRun(String kind, String task, HostedRun run, int max, long heapBytes) {
    List<HostedRun> surplus = new ArrayList<>(runsBySize.put(run, run, heapBytes));
    synchronized (this) {
      Map<String, HostedRun> ofKind = parked.computeIfAbsent(kind, any -> new LinkedHashMap<>());
      Optional.ofNullable(ofKind.remove(task)).ifPresent(surplus::add);
      ofKind.put(task, run);
      for (Iterator<HostedRun> oldest = ofKind.values().iterator();
          ofKind.size() > (isClosed ? 0 : max); ) {
        surplus.add(oldest.next());
        oldest.remove();
      }
    }
    surplus.forEach(HostedRun::evict);
  }

  synchronized Optional<HostedRun> takeRun(String kind, String task) {
    return Optional.ofNullable(parked.get(kind)).map(it -> it.remove(task));
  }

  /** Notes that a run is no longer parked. */
  synchronized void forgetRun(String kind, String task, HostedRun run) {
    runsBySize.take(run);
    Optional.ofNullable(parked.get(kind)).ifPresent(it -> it.remove(task, run));
  }

  public synchronized boolean hasRuns() {
    return parked.values().stream().anyMatch(it -> !it.isEmpty());
  }

  /**
   * Returns the runs whose tasks may have gone on elsewhere, or have ended. Nothing else would tell
   * the worker of that. Call this about twice a second.
   */
  public synchronized List<ParkedRun> toAsk(long nowNanos) {
    return parked.values().stream()
        .flatMap(it -> it.values().stream())
        .map(it -> Map.entry(it, nowNanos - it.askedAtNanos))
        .filter(it -> it.getValue() >= UNASKED_NANOS)
        .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
        .limit(MAX_ASKED)
        .map(it -> it.getKey().toAsk(nowNanos))
        .toList();
  }

  /** Evicts the runs of a kind, see {@link #STANDSTILL_NANOS}. */
  public void evictRuns(String kind) {
    Optional<Map<String, HostedRun>> all;
    synchronized (this) {
      all = Optional.ofNullable(parked.remove(kind));
    }
    all.ifPresent(it -> it.values().forEach(HostedRun::evict));
  }

  /** Evicts the runs of all workers in this JVM, because one may hold a lock that others need. */
  public static void evictEverywhere() {
    SHARED_RUNS.keys().forEach(HostedRun::evict);
  }

  /** Evicts all runs. Their handlers leave their waits on their own threads. */
  public void evictRuns() {
    List<HostedRun> all = new ArrayList<>();
    synchronized (this) {
      parked.values().forEach(it -> all.addAll(it.values()));
      parked.clear();
    }
    all.forEach(HostedRun::evict);
  }

  /** Drops everything, and keeps nothing more. */
  public void close() {
    isClosed = true;
    evictRuns();
    histories.removeIf(it -> it.cache().equals(this));
  }
}
