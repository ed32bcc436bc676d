package dev.mesh.persistence.store;

import dev.mesh.persistence.store.Store.Durability;
import dev.mesh.persistence.store.Store.Engine;
import dev.mesh.persistence.store.Store.WriteCallback;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes all waiting batches together and syncs once for all of them (group commit). Writes and
 * their callbacks run in the order of the calls to {@link #submit}. The work runs on a dedicated
 * thread, or on the event loop that submits most writes. Using the event loop saves waking another
 * thread.
 *
 * <p>The first failure stops all writing permanently: after a failed sync nobody knows what is on
 * disk, and a second sync may report success although the earlier data is lost (Rebello et al.,
 * "Can Applications Recover from fsync Failures?", USENIX ATC 2020). The only exception is a full
 * disk: {@link DiskSpace#canRetry}.
 */
final class GroupCommit implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(GroupCommit.class);

  private static final int SYNCS_IN_AVERAGE = 10;

  /**
   * Writes of at least this size run on the store's own thread. So much queued data means that the
   * event loop is busy. For a busy loop, waking another thread costs less than waiting for the
   * disk.
   */
  static final int LARGE_WRITE_BYTES = 2048;

  private record QueuedWrite(Batch batch, Durability durability, WriteCallback callback) {}

  private final String folder;
  private final Engine engine;
  private final WriteBudget budget;
  private final DiskSpace disk;

  /** Marks writes that must be tried again later. Never passed to a callback. */
  private final StoreException retryLater = new StoreException("the disk is full");

  private final ExecutorService writer = Executors.newSingleThreadExecutor(GroupCommit::thread);

  private volatile Executor preferred = writer;

  /** Held while writing; taken before {@link #lock}. */
  private final ReentrantLock writing = new ReentrantLock();

  private final ReentrantLock lock = new ReentrantLock();
  // Guarded by lock.
  private ArrayDeque<QueuedWrite> queue = new ArrayDeque<>();
  private ArrayDeque<QueuedWrite> spare = new ArrayDeque<>();
  private boolean scheduled; // a write is under way, or is waiting in an executor
  private boolean closing;
  private StoreException firstFailure; // the first failure, or null

  private final LongAdder syncs = new LongAdder();

  /**
   * The moving average of the duration of a synced write. Changed only by the thread that writes.
   */
  private volatile long syncNanos;

  private final LongAdder writes = new LongAdder();
  private final LongAdder bytes = new LongAdder();

  GroupCommit(String folder, Engine engine, WriteBudget budget, DiskSpace disk) {
    this.folder = folder;
    this.engine = engine;
    this.budget = budget;
    this.disk = disk;
  }

  private static Thread thread(Runnable task) {
    Thread thread = new Thread(task, "mesh-store-writer");
    thread.setDaemon(true);
    return thread;
  }

  /** Sets the executor of small writes; empty for the store's own thread. */
  void writeOn(Optional<Executor> executor) {
    preferred = executor.orElse(writer);
  }

  /**
   * Queues a write. After a failure or {@link #close}, the write is refused, and the callback gets
   * an exception at once.
   */
  void submit(Batch batch, Durability durability, WriteCallback callback) {
    StoreException refusal;
    boolean first = false;
    lock.lock();
    try {
      refusal = refusal();
      if (refusal == null) {
        queue.add(new QueuedWrite(batch, durability, callback));
        budget.add(batch);
        first = !scheduled;
        scheduled = true;
      }
    } finally {
      lock.unlock();
    }
    if (first) {
      schedule();
    }
    if (refusal != null) {
      runCallback(callback, refusal);
    }
  }

  /**
   * Schedules the writing of the queued batches. Falls back to the store's own thread if the
   * executor has shut down.
   */
  private void schedule() {
    Executor executor = budget.bytes() < LARGE_WRITE_BYTES ? preferred : writer;
    try {
      executor.execute(this::writeOnce);
    } catch (RejectedExecutionException ended) {
      preferred = writer;
      scheduleOnWriter();
    }
  }

  private void scheduleOnWriter() {
    try {
      writer.execute(this::writeOnce);
    } catch (RejectedExecutionException closed) {
      // close() writes what is queued
    }
  }

  private void scheduleLater() {
    CompletableFuture.delayedExecutor(DiskSpace.RETRY_MILLIS, TimeUnit.MILLISECONDS, writer)
        .execute(this::schedule);
  }

  /** Returns why writes are refused, or null. The caller holds the lock. */
  private StoreException refusal() {
    if (firstFailure != null) {
      return new StoreException(firstFailure.getMessage(), firstFailure.getCause());
    }
    if (closing) {
      return new StoreException("the store in " + folder + " is closed");
    }
    return null;
  }

  /** Writes what is queued, then schedules another write if more was queued meanwhile. */
  private void writeOnce() {
    if (!writeQueued()) {
      scheduleLater();
      return;
    }
    boolean more;
    lock.lock();
    try {
      more = !queue.isEmpty();
      scheduled = more;
    } finally {
      lock.unlock();
    }
    if (more) {
      schedule();
    }
  }

  /** Writes what is queued. Returns false if the disk is full and the writes must wait. */
  @SuppressWarnings("ReferenceEquality") // retryLater is a mark
  private boolean writeQueued() {
    writing.lock();
    try {
      ArrayDeque<QueuedWrite> taken = take();
      if (taken.isEmpty()) {
        return true;
      }
      List<Batch> batches = new ArrayList<>(taken.size());
      for (QueuedWrite write : taken) {
        batches.add(write.batch);
      }
      StoreException failure = write(taken, batches);
      if (failure == retryLater) {
        putBack(taken);
        return false;
      }
      for (QueuedWrite write : taken) {
        runCallback(write.callback, failure);
      }
      taken.clear();
      budget.remove(batches);
      return true;
    } finally {
      writing.unlock();
    }
  }

  /** Puts writes back at the head of the queue. */
  private void putBack(ArrayDeque<QueuedWrite> taken) {
    lock.lock();
    try {
      taken.addAll(queue);
      queue.clear();
      spare = queue;
      queue = taken;
    } finally {
      lock.unlock();
    }
  }

  /** Swaps the queue for an empty one, and returns the full one. */
  private ArrayDeque<QueuedWrite> take() {
    lock.lock();
    try {
      ArrayDeque<QueuedWrite> taken = queue;
      queue = spare;
      spare = taken; // emptied before the next write
      return taken;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Writes the batches. Returns null on success, {@link #retryLater} if the disk is full, and
   * otherwise the failure.
   */
  private StoreException write(ArrayDeque<QueuedWrite> taken, List<Batch> batches) {
    StoreException before = failure();
    if (before != null) {
      return before;
    }
    boolean sync = false;
    long size = 0;
    for (QueuedWrite write : taken) {
      sync |= write.durability == Durability.SYNCED;
      size += write.batch.bytes();
    }
    long began = System.nanoTime();
    try {
      engine.write(batches, sync);
    } catch (RocksDBException | RuntimeException | Error e) {
      return !isClosing() && disk.canRetry(e) ? retryLater : stopWriting(e);
    }
    disk.onWritten();
    if (sync) {
      syncs.increment();
      long average = syncNanos;
      syncNanos = average + (System.nanoTime() - began - average) / SYNCS_IN_AVERAGE;
    }
    writes.add(batches.size());
    bytes.add(size);
    return null;
  }

  /** Makes the store refuse all further writes. */
  private StoreException stopWriting(Throwable cause) {
    StoreException failure =
        new StoreException(
            "a write to the store in %s failed (%s), and the store refuses all writes until this process is restarted; check the disk's space and health first"
                .formatted(folder, cause.getMessage()),
            cause);
    LOG.error(failure.getMessage(), cause);
    lock.lock();
    try {
      firstFailure = failure;
    } finally {
      lock.unlock();
    }
    return failure;
  }

  /** Runs a callback. Exceptions are only logged: they must not stop later writes. */
  private static void runCallback(WriteCallback callback, StoreException failure) {
    try {
      callback.done(failure);
    } catch (RuntimeException | Error e) {
      LOG.error("The callback of a write to the store failed", e);
    }
  }

  /** Returns the first failure, or null. */
  StoreException failure() {
    lock.lock();
    try {
      return firstFailure;
    } finally {
      lock.unlock();
    }
  }

  private boolean isClosing() {
    lock.lock();
    try {
      return closing;
    } finally {
      lock.unlock();
    }
  }

  Store.Stats stats() {
    return new Store.Stats(syncs.sum(), writes.sum(), bytes.sum(), budget.bytes(), syncNanos);
  }

  /** Refuses new writes, writes what is queued, and returns when that is done. */
  @Override
  public void close() {
    lock.lock();
    try {
      closing = true;
    } finally {
      lock.unlock();
    }
    writeQueued(); // waits for a write under way; nothing is queued after it
    writer.shutdown();
  }
}
