package dev.mesh.persistence.store;

import dev.mesh.failures.Failures;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.rocksdb.Snapshot;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the table files that lie wholly within a dead range of keys, such as the replaced state
 * of a group. Unlike a compaction, that takes no time and needs no free space. {@link Upkeep} frees
 * the rest. Thread-safe.
 */
public final class DeadFiles {
  private static final Logger LOG = LoggerFactory.getLogger(DeadFiles.class);
  private static final long MIN_BYTES = 4L << 20;
  private static final Duration VIEW_WAIT = Duration.ofSeconds(2);
  private static final Duration VIEW_POLL = Duration.ofMillis(5);

  private final RocksFiles files;
  private final Upkeep upkeep;

  /** Has one thread, which ends when idle, so that deletions happen in order. */
  private final Executor inOrder =
      new ThreadPoolExecutor(
          0, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), Upkeep::thread);

  DeadFiles(RocksFiles files, Upkeep upkeep) {
    this.files = files;
    this.upkeep = upkeep;
  }

  /**
   * Deletes the files of a range that nobody reads, now or after a crash. The caller must then
   * delete the range's keys, because only some of them are in these files.
   */
  public void deleteUnread(Keyspace keyspace, byte[] from, byte[] to) {
    deleteIf(keyspace, from, to, () -> true);
  }

  /**
   * Deletes the files of a range whose deletion is synced, after the views that still see the range
   * are closed. Nothing may be written to the range until the stage has completed. The stage does
   * not fail.
   */
  public CompletionStage<Void> deleteAfterViews(Keyspace keyspace, byte[] from, byte[] to) {
    return CompletableFuture.runAsync(
        () -> deleteIf(keyspace, from, to, this::awaitOpenViews), inOrder);
  }

  private void deleteIf(Keyspace keyspace, byte[] from, byte[] to, BooleanSupplier isUnread) {
    try {
      if (files.diskBytes(keyspace, from, to) >= MIN_BYTES && isUnread.getAsBoolean()) {
        files.deleteFiles(keyspace, from, to);
        upkeep.searchSoon(keyspace); // for the range's values in blob files
      }
    } catch (StoreException e) {
      LOG.debug("A later compaction frees the space: {}", Failures.describe(e));
    }
  }

  /** Returns whether the views that are open now have been closed in time. */
  private boolean awaitOpenViews() {
    List<Snapshot> open = files.openViews();
    long endNanos = System.nanoTime() + VIEW_WAIT.toNanos();
    while (open.stream().anyMatch(files::holds)) {
      if (System.nanoTime() - endNanos > 0) {
        return false;
      }
      LockSupport.parkNanos(VIEW_POLL.toNanos());
    }
    return true;
  }
}
