package dev.mesh.client.worker;

import dev.mesh.client.lock.RemoteSession;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.transfer.KindWindows;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Counts the runs of a worker, and so decides how many tasks the worker may claim. Thread-safe.
 *
 * <p>A run has a slot until its handler returns or is abandoned. It is unreported until the mesh
 * has its end, and alive until its last thread has left. The runs that are alive, and those that
 * are unreported, may each be twice as many as the slots.
 */
final class Slots {
  /** The most results that a peer takes with one claim, and the most tasks that it gives. */
  private static final int MAX_BATCH = 100;

  /** The longest time for which the first runs of a kind hold the others back. */
  private static final int SLOW_START_SECONDS = 1;

  /** The end of a run, which goes with the next claim. */
  record Result(RemoteRun run, RunOutput report) {}

  /** What the next claim asks for, and what it carries. */
  record Room(int tasks, List<Result> results) {
    static Room of(int freeSlots) {
      return new Room(Math.min(freeSlots, MAX_BATCH), List.of());
    }

    /** Sends the results without a claim. */
    void deliverSingly() {
      results.forEach(it -> it.run().deliverSoon(it.report()));
    }
  }

  private final int size;
  private final Map<String, KindWindows> windows = new ConcurrentHashMap<>();
  private final Set<RemoteRun> seated = new HashSet<>();
  private final Set<RemoteRun> unreported = new HashSet<>();
  private final Set<RemoteRun> alive = new HashSet<>();

  /** The sessions that may hold a task which no run stands for. */
  private final Set<RemoteSession> doubted = new HashSet<>();

  private final List<Result> results = new ArrayList<>();

  /** Whether the next claim will be sent as soon as a slot is free. */
  private boolean isAwaited;

  private boolean isClosed;

  Slots(int size) {
    this.size = size;
  }

  KindWindows windowsOf(String kind) {
    return windows.computeIfAbsent(kind, any -> new KindWindows(SLOW_START_SECONDS));
  }

  int size() {
    return size;
  }

  private int free() {
    return Math.min(size - seated.size(), 2 * size - Math.max(alive.size(), unreported.size()));
  }

  /** Waits for a free slot. Returns room for no task once the worker closes. */
  synchronized Room awaitRoom() {
    isAwaited = true;
    try {
      while (free() <= 0 && !isClosed) {
        wait();
      }
    } catch (InterruptedException e) {
      isClosed = true;
    }
    isAwaited = false;
    Room room = new Room(isClosed ? 0 : Math.min(free(), MAX_BATCH), List.copyOf(results));
    results.clear();
    return room;
  }

  synchronized boolean isEmpty() {
    return alive.isEmpty() && unreported.isEmpty();
  }

  synchronized boolean hasRoom() {
    return !isClosed && free() > 0;
  }

  synchronized void add(RemoteRun run) {
    seated.add(run);
    unreported.add(run);
    alive.add(run);
  }

  /**
   * Frees the slot of a run. Returns true if a claim that is sent at once takes the result along.
   */
  synchronized boolean release(RemoteRun run, Optional<Result> result) {
    seated.remove(run);
    threadLeft(run);
    boolean isCarried = result.isPresent() && isAwaited && hasRoom() && results.size() < MAX_BATCH;
    if (isCarried) {
      results.add(result.get());
    }
    notifyAll();
    return isCarried;
  }

  synchronized void threadLeft(RemoteRun run) {
    if (!seated.contains(run) && run.threads().isEmpty() && alive.remove(run)) {
      notifyAll();
    }
  }

  /** Notes that nothing more will be sent for a run. */
  synchronized void reported(RemoteRun run, boolean isDropped) {
    unreported.remove(run);
    if (isDropped) {
      doubt(run.session());
    }
    notifyAll();
  }

  synchronized void doubt(RemoteSession session) {
    doubted.removeIf(it -> !it.isAlive());
    doubted.add(session);
  }

  synchronized boolean isDoubted(RemoteSession session) {
    return doubted.contains(session);
  }

  /** Returns the runs that have a slot, if no slot is free; otherwise none. */
  synchronized List<RemoteRun> seatedIfFull() {
    return isClosed || seated.size() < size ? List.of() : List.copyOf(seated);
  }

  /** Returns how many runs the worker has beyond its slots. */
  synchronized int excess() {
    return seated.size() - size;
  }

  synchronized List<RemoteRun> alive() {
    return List.copyOf(alive);
  }

  synchronized List<RemoteRun> unreported() {
    return List.copyOf(unreported);
  }

  /** Gives no more room. */
  synchronized void close() {
    isClosed = true;
    notifyAll();
  }

  synchronized boolean isClosed() {
    return isClosed;
  }

  /** Pauses the claiming thread, unless the worker closes. */
  synchronized void awaitClose(long millis) {
    try {
      await(this, () -> isClosed, Duration.ofMillis(millis));
    } catch (InterruptedException e) {
      isClosed = true;
    }
  }

  /** Waits until all runs are reported, for at most {@code limit}. */
  synchronized void awaitReports(Duration limit) throws InterruptedException {
    await(this, unreported::isEmpty, limit);
  }

  /** Waits on a monitor that the caller holds, for at most {@code limit}. */
  static void await(Object monitor, BooleanSupplier condition, Duration limit)
      throws InterruptedException {
    long startNanos = System.nanoTime();
    long limitNanos = TimeUnit.NANOSECONDS.convert(limit);
    for (long left = limitNanos;
        left > 0 && !condition.getAsBoolean();
        left = limitNanos - (System.nanoTime() - startNanos)) {
      TimeUnit.NANOSECONDS.timedWait(monitor, left);
    }
  }
}
