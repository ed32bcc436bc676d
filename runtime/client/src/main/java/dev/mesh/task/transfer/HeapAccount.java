package dev.mesh.task.transfer;

import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Counts the bytes of the large values in a heap, and lets runs wait for room. Thread-safe.
 *
 * <p>A value that is on its way to a ledger counts at once, because it exists already. A value that
 * a run reads counts from before its download until the run ends. Four rules keep runs from waiting
 * for each other:
 *
 * <ul>
 *   <li>A run that holds values is served before the runs that hold none.
 *   <li>One such run at a time may exceed the capacity, so that it ends and frees its room.
 *   <li>If the line stalls although the heap is mostly free, the handlers have let go of values.
 *       Each run then counts only with its largest one, and the capacity doubles.
 *   <li>The same happens if all holders wait, because they may wait for the latest run in the line.
 *       If that run still gets no room, it fails after {@value #PATIENCE_MILLIS} ms.
 * </ul>
 */
public final class HeapAccount {
  /** The account of all peers and workers. A handler holds about four copies of each value. */
  public static final HeapAccount OF_JVM =
      new HeapAccount(
          Runtime.getRuntime().maxMemory() / 12,
          () -> System.nanoTime() / 1_000_000,
          HeapAccount::isHeapMostlyFree);

  private static final long LOOK_MILLIS = 100;
  private static final long STALL_MILLIS = 1_000;
  private static final long PATIENCE_MILLIS = 60_000;

  /** So many smaller values may pass the first waiter, if they fit. */
  private static final int MAX_PASSES = 1_000;

  /** The part of one run in the account, which guards its fields. */
  static final class Share {
    private final BooleanSupplier awaitsTask;
    private long bytes;
    private long largest;
    private boolean isClosed;

    /**
     * @param awaitsTask says whether the run does nothing but wait for another task
     */
    Share(BooleanSupplier awaitsTask) {
      this.awaitsTask = awaitsTask;
    }
  }

  private static final class Waiter {
    final Thread thread = Thread.currentThread();
    final Share share;
    final long bytes;
    int passesLeft = MAX_PASSES;

    Waiter(Share share, long bytes) {
      this.share = share;
      this.bytes = bytes;
    }
  }

  final long capacity;
  final LongSupplier nowMillis;
  private final BooleanSupplier isMostlyFree;
  private final AtomicLong unstored = new AtomicLong();
  private final Set<Share> holders = new LinkedHashSet<>();
  private final Deque<Waiter> line = new ArrayDeque<>();
  private Optional<Share> exceeding = Optional.empty();
  private long held;
  private long progressMillis;

  /**
   * @param nowMillis reads a monotonic clock
   * @param isMostlyFree measures the heap itself
   */
  HeapAccount(long capacity, LongSupplier nowMillis, BooleanSupplier isMostlyFree) {
    this.capacity = capacity;
    this.nowMillis = nowMillis;
    this.isMostlyFree = isMostlyFree;
  }

  /** Counts garbage as used, so it never overrates the room. */
  private static boolean isHeapMostlyFree() {
    Runtime jvm = Runtime.getRuntime();
    return jvm.totalMemory() - jvm.freeMemory() < jvm.maxMemory() / 2;
  }

  /** Counts a value that waits for its upload, until {@link #removeUnstored}. Never blocks. */
  public void addUnstored(long bytes) {
    unstored.addAndGet(bytes);
  }

  public void removeUnstored(long bytes) {
    unstored.addAndGet(-bytes);
  }

  /** Counts a value until the stage of its upload ends. */
  public <T> CompletionStage<T> whileUnstored(long bytes, Supplier<CompletionStage<T>> upload) {
    CompletionStage<T> stored = upload.get();
    addUnstored(bytes);
    return stored.whenComplete((value, failure) -> removeUnstored(bytes));
  }

  /** Returns whether the values that wait for their uploads take all the room. */
  boolean isFullOfUnstored() {
    return unstored.get() >= capacity;
  }

  synchronized long usedBytes() {
    return held + unstored.get();
  }

  /** Takes room if that needs no wait. */
  synchronized boolean tryTake(Share share, long bytes) {
    boolean mayPass = share.bytes > 0 || line.isEmpty() || line.getFirst().passesLeft-- > 0;
    if (!(mayPass && fits(bytes, capacity)) && !mayExceed(share)) {
      return false;
    }
    charge(share, bytes);
    return true;
  }

  /**
   * Waits for room.
   *
   * @param look is called about ten times a second, and may end the wait with an exception
   * @throws TasksException if the holders seem to wait for this run
   */
  void take(Share share, long bytes, Runnable look) throws InterruptedException {
    Waiter waiter = join(share, bytes);
    try {
      while (!takeIfTurn(waiter)) {
        LockSupport.parkNanos(this, TimeUnit.MILLISECONDS.toNanos(LOOK_MILLIS));
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }
        look.run();
      }
    } finally {
      leave(waiter);
    }
  }

  private synchronized Waiter join(Share share, long bytes) {
    Waiter waiter = new Waiter(share, bytes);
    if (line.isEmpty()) {
      progressMillis = nowMillis.getAsLong();
    }
    if (share.bytes > 0) {
      line.addFirst(waiter);
    } else {
      line.addLast(waiter);
    }
    return waiter;
  }

  private synchronized void leave(Waiter waiter) {
    line.remove(waiter);
    wakeAll();
  }

  /** Waiters park outside the monitor, where a virtual thread frees its carrier. */
  private void wakeAll() {
    line.forEach(it -> LockSupport.unpark(it.thread));
  }

  private synchronized boolean takeIfTurn(Waiter waiter) {
    if (waiter.share.isClosed || isTurnOf(waiter)) {
      charge(waiter.share, waiter.bytes);
      progressMillis = nowMillis.getAsLong();
      return true;
    }
    return false;
  }

  private boolean isTurnOf(Waiter waiter) {
    boolean isFirst = waiter.equals(line.getFirst());
    if ((isFirst && fits(waiter.bytes, capacity)) || mayExceed(waiter.share)) {
      return true;
    }
    long stalledMillis = nowMillis.getAsLong() - progressMillis;
    if (stalledMillis < STALL_MILLIS || !(isFirst || waiter.equals(line.getLast()))) {
      return false;
    } else if (!holders.isEmpty() && holders.stream().allMatch(this::waits)) {
      return waiter.equals(line.getLast()) && breaksDeadlock(waiter, stalledMillis);
    }
    // Only the time in which all holders wait counts towards a failure.
    progressMillis = nowMillis.getAsLong() - STALL_MILLIS;
    if (!isFirst || !isMostlyFree.getAsBoolean()) {
      return false;
    }
    keepLargest();
    return fits(waiter.bytes, 2 * capacity);
  }

  private boolean waits(Share holder) {
    return line.stream().anyMatch(it -> it.share.equals(holder))
        || holder.awaitsTask.getAsBoolean();
  }

  private boolean breaksDeadlock(Waiter waiter, long stalledMillis) {
    keepLargest();
    if (fits(waiter.bytes, 2 * capacity)
        || held <= LargeValue.MAX_BYTES
        || isMostlyFree.getAsBoolean()) {
      return true;
    } else if (stalledMillis >= PATIENCE_MILLIS) {
      throw new TasksException(
          Code.TOO_MUCH,
          "the heap has no room for a value of %d bytes, because the handlers with large values wait for other tasks; let them wait with steps.run, which frees their room"
              .formatted(waiter.bytes));
    }
    return false;
  }

  private void keepLargest() {
    for (Share holder : holders) {
      held -= holder.bytes - holder.largest;
      holder.bytes = holder.largest;
    }
    exceeding = exceeding.filter(it -> !it.awaitsTask.getAsBoolean() && held > capacity);
  }

  /** Lets a lone run pass in any case, so that a stream of uploads starves no reader. */
  private boolean fits(long bytes, long bound) {
    return held == 0 || usedBytes() + bytes <= bound;
  }

  /** Gives a holder the right to exceed the capacity, unless another one has that right. */
  private boolean mayExceed(Share share) {
    if (share.bytes > 0 && exceeding.isEmpty()) {
      exceeding = Optional.of(share);
    }
    return exceeding.equals(Optional.of(share));
  }

  private void charge(Share share, long bytes) {
    if (!share.isClosed) {
      holders.add(share);
      share.bytes += bytes;
      share.largest = Math.max(share.largest, bytes);
      held += bytes;
    }
  }

  /** Frees the room of a run for good. */
  synchronized void close(Share share) {
    holders.remove(share);
    exceeding = exceeding.filter(it -> !it.equals(share));
    held -= share.bytes;
    share.bytes = 0;
    share.isClosed = true;
    wakeAll();
  }
}
