package dev.mesh.persistence.store;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status.SubCode;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the free space on the disk that holds the data folder, and decides what to do when space
 * runs out.
 *
 * <ul>
 *   <li>{@link #lowReason}: new work is refused while there is still room to finish the work in
 *       progress, including RocksDB's compactions.
 *   <li>{@link #canRetry}: a write that failed on a full disk is tried again. RocksDB keeps nothing
 *       of such a write, and resumes a few seconds after space becomes available. But if the write
 *       has left an incomplete record in the write-ahead log, the process must be restarted. A
 *       failed sync is never retried.
 * </ul>
 */
final class DiskSpace {
  static final long RETRY_MILLIS = 500;
  private static final Logger LOG = LoggerFactory.getLogger(DiskSpace.class);
  private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** The time that RocksDB may take to resume once there is space. */
  private static final long RESUME_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final int MIB = 1 << 20;

  private final Path folder;
  private final long reserveBytes;

  // Guarded by this object.
  private Optional<String> lowReason = Optional.empty();
  private long checkedNanos = System.nanoTime() - CHECK_NANOS;

  /** Looked up once, at the first check, because the lookup reads the list of all mounts. */
  private Optional<FileStore> disk = Optional.empty();

  // Used only by the thread that writes.
  private boolean isRetrying;
  private long lastFullNanos;

  /**
   * @param reserveBytes free space below which new work is refused
   */
  DiskSpace(Path folder, long reserveBytes) {
    this.folder = folder;
    this.reserveBytes = reserveBytes;
  }

  /**
   * Returns why new work should be refused; empty while there is enough space. The answer is up to
   * 200 ms old. Thread-safe.
   */
  synchronized Optional<String> lowReason() {
    long now = System.nanoTime();
    if (now - checkedNanos >= CHECK_NANOS) {
      checkedNanos = now;
      Optional<String> before = lowReason;
      lowReason = check();
      if (lowReason.isPresent() && before.isEmpty()) {
        LOG.error("This peer refuses new writes: {}", lowReason.get());
      } else if (lowReason.isEmpty() && before.isPresent()) {
        LOG.info("This peer accepts writes again: the disk has space");
      }
    }
    return lowReason;
  }

  /** Returns the free space beyond the reserve. Thread-safe. */
  long spareBytes() {
    return Math.max(0, folder.toFile().getUsableSpace() - reserveBytes);
  }

  private Optional<String> check() {
    long free;
    try {
      if (disk.isEmpty()) {
        disk = Optional.of(Files.getFileStore(folder));
      }
      free = disk.get().getUsableSpace();
    } catch (IOException e) {
      return Optional.empty(); // if the disk has failed, the next write fails
    }
    return free >= reserveBytes
        ? Optional.empty()
        : Optional.of(
            "the disk of %s is full: %s MiB are free, and the last %s MiB (twice mesh.store.max-log) are reserved for work under way; free some space, and this peer accepts writes again"
                .formatted(folder, free / MIB, reserveBytes / MIB));
  }

  /** Returns whether a write that failed may succeed later. Used only by the thread that writes. */
  boolean canRetry(Throwable failure) {
    boolean isFull =
        failure instanceof RocksDBException refusal
            && refusal.getStatus() != null
            && refusal.getStatus().getSubCode() == SubCode.NoSpace
            && !refusal.getMessage().contains("sync");
    if (!isFull) {
      return false;
    }
    long now = System.nanoTime();
    if (!isRetrying) {
      LOG.error("Writes wait for space on the disk: {}", failure.getMessage());
    }
    if (!isRetrying || lowReason().isPresent()) {
      lastFullNanos = now;
    }
    isRetrying = true;
    return now - lastFullNanos < RESUME_NANOS;
  }

  /** Notes that a write has succeeded. Used only by the thread that writes. */
  void onWritten() {
    if (isRetrying) {
      LOG.info("The disk has space again, and the waiting writes are done");
      isRetrying = false;
    }
  }
}
