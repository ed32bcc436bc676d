package dev.mesh.task.cache;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The histories and the kept runs of a worker's waiting tasks. When there are too many, those that
 * have waited longest go first. A task leaves the cache for as long as it runs. Thread-safe.
 */
public final class RunCache {
  /** A shorter history is not worth that its task waits for this worker. */
  private static final int MIN_BYTES = 4 * 1024;

  /** What an entry takes in the heap beyond its size in the ledger. */
  private static final int HEAP_OVERHEAD = 60;

  /** The histories of all workers in this JVM. */
  private static final Histories SHARED = new Histories(Runtime.getRuntime().maxMemory() / 8);

  /** Histories within a bound, the oldest first. */
  private static final class Histories {
    private record Key(RunCache cache, String task) {}

    private final long maxBytes;
    private final Map<Key, HistoryCopy> copies = new LinkedHashMap<>();
    private long bytes;

    Histories(long maxBytes) {
      this.maxBytes = maxBytes;
    }

    /** Returns whether the copy fits. */
    synchronized boolean put(Key key, HistoryCopy copy) {
      take(key);
      if (heapOf(copy) > maxBytes) {
        return false;
      }
      copies.put(key, copy);
      bytes += heapOf(copy);
      for (Iterator<HistoryCopy> oldest = copies.values().iterator(); bytes > maxBytes; ) {
        bytes -= heapOf(oldest.next());
        oldest.remove();
      }
      return true;
    }

    synchronized Optional<HistoryCopy> take(Key key) {
      Optional<HistoryCopy> copy = Optional.ofNullable(copies.remove(key));
      bytes -= copy.map(Histories::heapOf).orElse(0L);
      return copy;
    }

    synchronized void dropAllOf(RunCache cache) {
      copies.keySet().stream().filter(it -> it.cache().equals(cache)).toList().forEach(this::take);
    }

    private static long heapOf(HistoryCopy copy) {
      return copy.bytes() + (long) HEAP_OVERHEAD * copy.size();
    }
  }

  private final Histories histories;
  private final int minBytes;

  /** The parked runs by kind and task. */
  private final Map<String, Map<String, HostedRun>> parked = new HashMap<>();

  private volatile boolean isClosed;

  /** Creates the cache of a worker. All workers of a JVM share an eighth of its heap. */
  public RunCache() {
    this.histories = SHARED;
    this.minBytes = MIN_BYTES;
  }

  /** Creates a cache with a bound of its own, for the histories from a size on. */
  public RunCache(int minBytes, long maxBytes) {
    this.histories = new Histories(maxBytes);
    this.minBytes = minBytes;
  }

  /** Returns a cache that keeps nothing. */
  public static RunCache none() {
    RunCache none = new RunCache(0, 0);
    none.close();
    return none;
  }

  boolean isClosed() {
    return isClosed;
  }

  /** Keeps a history if that pays, and returns whether so. */
  boolean putHistory(String task, HistoryCopy copy) {
    return !isClosed
        && copy.bytes() >= minBytes
        && histories.put(new Histories.Key(this, task), copy);
  }

  Optional<HistoryCopy> takeHistory(String task) {
    return histories.take(new Histories.Key(this, task));
  }

  /** Keeps a parked run, and evicts the oldest ones of its kind beyond {@code max}. */
  void putRun(String kind, String task, HostedRun run, int max) {
    List<HostedRun> surplus = new ArrayList<>();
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

  synchronized void forgetRun(String kind, String task, HostedRun run) {
    Optional.ofNullable(parked.get(kind)).ifPresent(it -> it.remove(task, run));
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
    histories.dropAllOf(this);
  }
}
