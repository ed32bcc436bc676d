package dev.mesh.persistence.store;

import dev.mesh.failures.Failures;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.PerfContext;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.TableProperties;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The store's background work: it syncs the {@link SyncedMark}, and gives the space of deleted and
 * replaced values back. RocksDB drops such dead data only when further writes cause a compaction,
 * and deletions are too small to cause one.
 *
 * <p>A deletion does not say how large its value was. So this class measures the live rows of a
 * keyspace when its {@link ReclaimSchedule} allows, and compacts the keyspace if a quarter of its
 * files is dead. Files with little dead data stay, and the next backup can link to them.
 */
final class Upkeep implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Upkeep.class);
  private static final Duration ROUND = Duration.ofSeconds(5);
  private static final Duration MARK_SYNC = Duration.ofSeconds(1);

  /** Less dead data in a keyspace, or less data in the write-ahead log, is not worth any work. */
  private static final long SLACK_BYTES = 4L << 20;

  /** What RocksDB adds to each key: a sequence number and a type. */
  private static final int KEY_SUFFIX_BYTES = 8;

  /** RocksDB compacts in steps of less than this size, and frees each step's input. */
  private static final long COMPACTION_STEP_BYTES = 2L << 30;

  /** Each step of a rewrite of the blob files compacts all tables, so the steps must be few. */
  private static final double MIN_BLOB_SHARE = 1.0 / 64;

  /** One keyspace, and the numbers of its changes since the last round. */
  private record Watched(ReclaimSchedule schedule, AtomicLong puts, AtomicLong deletions) {}

  private final RocksFiles files;
  private final BlobFiles blobs;
  private final long flushBytes;
  private final Map<Keyspace, Watched> keyspaces = new EnumMap<>(Keyspace.class);
  private final AtomicLong unflushedBytes = new AtomicLong();

  /** Has two threads, so that a long compaction does not delay the sync of the mark. */
  private final ScheduledExecutorService threads =
      Executors.newScheduledThreadPool(2, Upkeep::thread);

  private final CompactRangeOptions compaction =
      new CompactRangeOptions()
          .setExclusiveManualCompaction(false)
          .setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized)
          .setCanceled(false); // RocksDB watches this flag only if it was set before the start

  /** The keyspaces whose next search is due whatever their schedule says. */
  private final Set<Keyspace> urgent = new ConcurrentSkipListSet<>();

  private final AtomicBoolean isStopped = new AtomicBoolean();
  private boolean hasWarned;

  Upkeep(RocksFiles files, BlobFiles blobs, StoreSettings settings) {
    this.files = files;
    this.blobs = blobs;
    this.flushBytes = Keyspace.values().length * settings.writeBufferBytes();
    for (Keyspace keyspace : Keyspace.values()) {
      keyspaces.put(
          keyspace, new Watched(new ReclaimSchedule(), new AtomicLong(), new AtomicLong()));
    }
  }

  static Thread thread(Runnable task) {
    Thread thread = new Thread(task, "mesh-store-upkeep");
    thread.setDaemon(true);
    return thread;
  }

  void start(SyncedMark mark) {
    repeat(MARK_SYNC, mark::sync);
    repeat(ROUND, () -> runRound(ROUND));
  }

  @SuppressWarnings("FutureReturnValueIgnored") // close() ends the repetition
  private void repeat(Duration pause, Runnable work) {
    threads.scheduleWithFixedDelay(work, pause.toNanos(), pause.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Counts the changes of a write. */
  void onWritten(List<Batch> batches) {
    for (Batch batch : batches) {
      unflushedBytes.addAndGet(batch.bytes());
      for (Batch.Change change : batch.changes()) {
        Watched watched = keyspaces.get(change.keyspace);
        (change.kind == Batch.Kind.PUT ? watched.puts() : watched.deletions()).incrementAndGet();
      }
    }
  }

  /** Makes the next round search a keyspace, in which much data has just died. */
  void searchSoon(Keyspace keyspace) {
    urgent.add(keyspace);
  }

  /** Does the work that is due, {@code elapsed} after the previous round. Blocks. */
  synchronized void runRound(Duration elapsed) {
    if (isStopped.get()) {
      return;
    }
    for (Watched it : keyspaces.values()) {
      it.schedule().advance(elapsed.toNanos(), it.puts().getAndSet(0), it.deletions().getAndSet(0));
    }
    try {
      flushIfQuiet();
      for (Keyspace keyspace : Keyspace.values()) {
        reclaimIfDue(keyspace);
      }
    } catch (RocksDBException | IOException | RuntimeException e) {
      if (!isStopped.get() && !hasWarned) {
        hasWarned = true;
        LOG.warn(
            "The store in {} cannot free the space of deleted data ({}), and will try again; check the disk's space and health",
            files.folder(),
            Failures.describe(e));
      }
    }
  }

  /** Frees the write-ahead log, which has every value until all keyspaces are flushed. */
  private void flushIfQuiet() throws RocksDBException, IOException {
    boolean isQuiet = keyspaces.values().stream().allMatch(it -> it.schedule().isQuiet());
    if (isQuiet && unflushedBytes.get() >= SLACK_BYTES && roomBytes() > 0) {
      unflushedBytes.set(0);
      files.flush();
    }
  }

  private void reclaimIfDue(Keyspace keyspace) throws RocksDBException, IOException {
    ReclaimSchedule schedule = keyspaces.get(keyspace).schedule();
    if (isStopped.get() || !(urgent.remove(keyspace) || schedule.isDue())) {
      return;
    }
    long began = System.nanoTime();
    boolean isSettled = false;
    try {
      isSettled = !reclaim(keyspace);
    } finally {
      schedule.onSearched(System.nanoTime() - began, isSettled);
    }
  }

  /**
   * Compacts a keyspace if it has much dead data, and returns whether it had. Such data survives if
   * an open view still needs it, or if the disk has no room for the compaction.
   */
  private boolean reclaim(Keyspace keyspace) throws RocksDBException, IOException {
    long stored = blobs.weightBytes(keyspace); // and the tables before compression, like Live
    long onDisk = 0;
    for (TableProperties table : files.tables(keyspace)) {
      stored += table.getRawKeySize() + table.getRawValueSize();
      onDisk += table.getDataSize();
    }
    Live live = measure(keyspace, liveLimit(stored));
    if (isStopped.get() || live.bytes() >= liveLimit(stored)) {
      return false;
    }
    long tableBytes = Math.min(Math.min(live.bytes(), onDisk), COMPACTION_STEP_BYTES);
    if (tableBytes < roomBytes()) {
      files.compact(keyspace, compaction);
      reclaimBlobs(keyspace, live.blobBytes(), tableBytes);
    }
    return true;
  }

  /** Returns the live size below which so much stored data is worth a compaction. */
  private static long liveLimit(long stored) {
    return stored - Math.max(SLACK_BYTES, stored / 4);
  }

  /**
   * Rewrites the blob files if they still have much dead data. If the live values do not fit twice,
   * that takes several steps, each of which makes room for the next.
   */
  private void reclaimBlobs(Keyspace keyspace, long liveBytes, long tableBytes)
      throws RocksDBException, IOException {
    for (double done = 0; done < 1 && !isStopped.get(); ) {
      long stored = blobs.weightBytes(keyspace);
      long room = (roomBytes() - tableBytes) / 2; // the files differ in size
      double share = liveBytes < room ? 1 : (double) room / stored;
      if (liveBytes >= liveLimit(stored) || share < MIN_BLOB_SHARE) {
        return;
      }
      blobs.rewriteOldest(keyspace, share, compaction);
      done += share;
    }
  }

  /**
   * The size of the live rows.
   *
   * @param blobBytes the part that is in blob files, as it is on disk
   */
  private record Live(long bytes, long blobBytes) {}

  /** Measures the live rows. Stops counting at {@code limit}. */
  private Live measure(Keyspace keyspace, long limit) throws RocksDBException {
    if (limit <= 0) {
      return new Live(0, 0);
    }
    byte[] ignored = new byte[1];
    long tableBytes = 0;
    long blobBytes = 0;
    PerfContext reads = files.countReads();
    long readBefore = reads.getBlobReadByte();
    try (ReadOptions options = new ReadOptions().setFillCache(false);
        RocksIterator rows = files.iterate(options, keyspace)) {
      rows.seekToFirst();
      for (; rows.isValid() && tableBytes + blobBytes < limit && !isStopped.get(); rows.next()) {
        int valueBytes = rows.value(ignored);
        long read =
            valueBytes < BlobFiles.MIN_VALUE_BYTES
                ? blobBytes
                : reads.getBlobReadByte() - readBefore;
        tableBytes += rows.key(ignored) + KEY_SUFFIX_BYTES + (read > blobBytes ? 0 : valueBytes);
        blobBytes = read;
      }
      rows.status();
    }
    return new Live(tableBytes + blobBytes, blobBytes);
  }

  /** Returns the free space beyond that for a flush; filling the disk would stop all writes. */
  private long roomBytes() throws IOException {
    return Files.getFileStore(files.folder()).getUsableSpace() - flushBytes;
  }

  /** Cancels the work, and waits until it no longer uses the files. */
  @Override
  public void close() {
    if (isStopped.getAndSet(true)) {
      return;
    }
    compaction.setCanceled(true);
    threads.shutdown();
    synchronized (this) {
      compaction.close();
    }
  }
}
