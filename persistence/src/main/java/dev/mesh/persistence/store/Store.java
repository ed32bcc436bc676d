package dev.mesh.persistence.store;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.rocksdb.RocksDBException;

/**
 * The peer's only store: a RocksDB database in the peer's data folder. The store is owned by the
 * process, not by an actor system. Thread-safe. Within a process, get shared stores from {@link
 * OpenStores}.
 *
 * <ul>
 *   <li>A store of an older data format is migrated when it is opened: {@link Migrator}.
 *   <li>Concurrent writes are synced together: {@link GroupCommit}.
 *   <li>While the disk is full, writes wait. Any other failure of a write makes the store read-only
 *       until the process is restarted.
 *   <li>New work is refused while the disk is nearly full or too slow: {@link #busyReason}.
 *   <li>A crash can tear the writes after the last sync. Opening the store removes those writes,
 *       but fails if a synced write is missing or damaged: {@link SyncedMark}.
 *   <li>The space of deleted values is freed in the background: {@link Upkeep}.
 *   <li>Only the owner can enter the subfolder {@value #FILES}.
 * </ul>
 */
public final class Store implements StoreReader, AutoCloseable {
  /** Writes to the disk. Tests replace it to inject failures. Used by one thread at a time. */
  @FunctionalInterface
  public interface Engine {
    /**
     * Writes all batches atomically, and syncs if asked. After an exception, it is unknown what is
     * on disk.
     */
    void write(List<Batch> batches, boolean sync) throws RocksDBException;
  }

  /** The guarantee for an acknowledged write. */
  public enum Durability {
    /** The write is on disk: fdatasync has returned. */
    SYNCED,
    /**
     * The write is readable and in the write-ahead log, but not synced: a crash of the machine may
     * lose it. The next {@link #SYNCED} write also syncs it, because both writes are in the same
     * log.
     */
    ORDERED
  }

  /** Receives the outcome of one write. */
  @FunctionalInterface
  public interface WriteCallback {
    /**
     * Runs once, on the thread that writes, or on the caller's thread if the write is refused at
     * once. Must not block.
     *
     * @param failure null if the write succeeded as its {@link Durability} promises
     */
    void done(Throwable failure);
  }

  /**
   * The store's statistics since it was opened.
   *
   * @param syncs calls of fdatasync for writes
   * @param writes batches written
   * @param bytes size of those batches
   * @param waitingBytes size of the batches that are queued or being written now
   * @param syncNanos how long a synced write takes, averaged over about the last ten synced writes
   */
  public record Stats(long syncs, long writes, long bytes, long waitingBytes, long syncNanos) {
    /**
     * Returns the counts since {@code earlier}. {@code waitingBytes} and {@code syncNanos} stay as
     * they are.
     */
    public Stats since(Stats earlier) {
      return new Stats(
          syncs - earlier.syncs,
          writes - earlier.writes,
          bytes - earlier.bytes,
          waitingBytes,
          syncNanos);
    }
  }

  /** The subfolder with RocksDB's files. */
  public static final String FILES = "db";

  private final Path folder;
  private final FolderLock lock;
  private final RocksFiles files;
  private final SyncedMark mark;
  private final BlobFiles blobs;
  private final Upkeep upkeep;
  private final DeadFiles deadFiles;
  private final StoreReader reader;
  private final WriteBudget budget;
  private final DiskSpace disk;
  private final GroupCommit groupCommit;
  private final Map<Class<?>, Object> shared = new ConcurrentHashMap<>();

  private Store(
      Path folder, FolderLock lock, RocksFiles files, StoreSettings settings, Engine engine) {
    this.folder = folder;
    this.lock = lock;
    this.files = files;
    this.reader = files.reader();
    this.budget = new WriteBudget(settings.maxWaitingBytes());
    this.disk = new DiskSpace(folder, 2 * settings.maxLogBytes());
    this.mark = SyncedMark.open(files.folder(), files.sequence());
    this.blobs = new BlobFiles(files);
    this.upkeep = new Upkeep(files, blobs, settings);
    this.deadFiles = new DeadFiles(files, upkeep);
    this.groupCommit =
        new GroupCommit(
            folder.toString(),
            (batches, sync) -> {
              engine.write(batches, sync);
              if (sync) {
                mark.advanceTo(files.sequence());
              }
              upkeep.onWritten(batches);
            },
            budget,
            disk);
    upkeep.start(mark);
  }

  /**
   * Opens the store in {@code folder}, which is created if it does not exist.
   *
   * @throws StoreException if the folder cannot be written, is in use, is damaged, or cannot be
   *     migrated
   */
  public static Store open(Path folder, StoreSettings settings) {
    return open(folder, settings, engine -> engine);
  }

  /**
   * Opens a store as {@link #open(Path, StoreSettings)} does. {@code wrap} may replace the {@link
   * Engine}, for example to inject failures in a test.
   */
  public static Store open(Path folder, StoreSettings settings, UnaryOperator<Engine> wrap) {
    return open(folder, settings, wrap, Migrator.installed());
  }

  /**
   * Opens a store as {@link #open(Path, StoreSettings, UnaryOperator)} does, with these migrations.
   */
  public static Store open(
      Path folder, StoreSettings settings, UnaryOperator<Engine> wrap, Migrator migrator) {
    Path absolute = folder.toAbsolutePath().normalize();
    FolderLock lock = FolderLock.take(absolute);
    Store store;
    try {
      NativeLibrary.load(absolute);
      checkFormat(absolute, settings, migrator);
      lock.writeOwner(absolute);
      store = open(absolute, lock, settings, wrap);
    } catch (RuntimeException e) {
      lock.close();
      throw e;
    }
    try {
      migrator.migrate(store);
      return store;
    } catch (RuntimeException e) {
      store.close();
      throw e;
    }
  }

  /** Opens the files of a locked folder, and closes them if a later step fails. */
  private static Store open(
      Path folder, FolderLock lock, StoreSettings settings, UnaryOperator<Engine> wrap) {
    RocksFiles files = RocksFiles.open(privateSubfolder(folder), settings);
    try {
      return new Store(folder, lock, files, settings, wrap.apply(files));
    } catch (RuntimeException e) {
      files.close();
      throw e;
    }
  }

  /** Creates the folder for RocksDB's files, or takes wider rights from an existing one. */
  private static Path privateSubfolder(Path folder) {
    try {
      Path files = Files.createDirectories(folder.resolve(FILES));
      PrivateFiles.restrictOrWarn(files);
      return files;
    } catch (IOException e) {
      throw FolderLock.cannotWrite(folder, e);
    }
  }

  /**
   * Checks the format and the {@link SyncedMark} before the files are opened for writing, which
   * would already change them.
   */
  private static void checkFormat(Path folder, StoreSettings settings, Migrator migrator) {
    if (RocksFiles.exist(folder.resolve(FILES))) {
      try (RocksFiles meta = RocksFiles.openMeta(folder.resolve(FILES), settings)) {
        migrator.check(folder, meta.reader(), settings);
      }
    }
  }

  /**
   * Queues a batch. The stage fails with {@link StoreException} if the write fails: its outcome is
   * then unknown, and the store refuses further writes. The store accepts a write however long the
   * queue is, so callers that can postpone work check {@link #busyReason} or {@link #whenRoom}
   * first.
   */
  public CompletionStage<Void> write(Batch batch, Durability durability) {
    CompletableFuture<Void> written = new CompletableFuture<>();
    write(
        batch,
        durability,
        failure -> {
          if (failure == null) {
            written.complete(null);
          } else {
            written.completeExceptionally(failure);
          }
        });
    return written;
  }

  /** Queues a batch as {@link #write(Batch, Durability)} does, without creating a future. */
  public void write(Batch batch, Durability durability, WriteCallback callback) {
    groupCommit.submit(batch, durability, callback);
  }

  /**
   * Returns why new work should be refused; empty while there is room. There are two possible
   * reasons: the disk is nearly full, or the queued writes take half of {@link
   * StoreSettings#maxWaitingBytes}. The other half is reserved for work that has already begun.
   */
  public Optional<String> busyReason() {
    return diskFullReason().or(budget::busyReason);
  }

  /** Returns why the disk has no space for new work; empty if there is enough space. */
  public Optional<String> diskFullReason() {
    return disk.lowReason();
  }

  /**
   * Completes when the queued writes take less than {@link StoreSettings#maxWaitingBytes}. If the
   * stage has to wait, it completes on the thread that writes. Call this method before each write.
   */
  public CompletionStage<Void> whenRoom() {
    return budget.whenRoom();
  }

  /**
   * Makes {@code executor} do the small writes from now on. If most writes come from one event
   * loop, use that loop: then no other thread has to be woken. If {@code executor} is empty or has
   * ended, the store's own thread writes.
   */
  public void writeOn(Optional<Executor> executor) {
    groupCommit.writeOn(executor);
  }

  /**
   * Returns the one object of {@code type} that belongs to this store. The first call creates the
   * object with {@code create}. Two actor systems that use the same store can thus share an object
   * that keeps their writes in order, such as the {@code EventLog}.
   */
  public <T> T shared(Class<T> type, Function<Store, T> create) {
    return type.cast(shared.computeIfAbsent(type, it -> create.apply(this)));
  }

  /**
   * Writes a batch and blocks until it is synced. Use this method at startup, and never in an
   * actor.
   *
   * @throws StoreException if the write fails
   */
  public void writeNow(Batch batch) {
    try {
      write(batch, Durability.SYNCED).toCompletableFuture().join();
    } catch (CompletionException e) {
      throw Failures.unwrap(e) instanceof StoreException failure ? failure : e;
    }
  }

  @Override
  public byte[] get(Keyspace keyspace, byte[] key) {
    return reader.get(keyspace, key);
  }

  @Override
  public void scan(Keyspace keyspace, byte[] from, byte[] to, Visitor visitor) {
    reader.scan(keyspace, from, to, visitor);
  }

  @Override
  public void scanBackwards(Keyspace keyspace, byte[] from, byte[] to, Visitor visitor) {
    reader.scanBackwards(keyspace, from, to, visitor);
  }

  @Override
  public String describe(Keyspace keyspace, byte[] key) {
    return reader.describe(keyspace, key);
  }

  /** Returns a frozen view of the store's current state, for reads in several steps. */
  public StoreReader.View view() {
    return files.view();
  }

  /**
   * Makes a copy of RocksDB's files with all writes that were queued before this call. Table files
   * are hard links, so the copy is quick and small. Blocks.
   *
   * @param target a folder that does not exist yet
   */
  public void checkpoint(Path target) {
    writeNow(new Batch());
    files.checkpoint(target);
  }

  /** Returns whether RocksDB never changes a file with this name, so that copies can share it. */
  public static boolean isImmutableFile(String name) {
    return name.endsWith(".sst") || name.endsWith(".blob");
  }

  /**
   * Keeps large values of the state machines in files of their own, until the store is closed.
   * Release 0.6 would read these files, but would not free their space.
   */
  public void enableBlobFiles() {
    blobs.enable();
  }

  /** Returns whether a running peer uses this folder. */
  public static boolean isInUse(Path folder) {
    return FolderLock.isTaken(folder);
  }

  /** The sizes of RocksDB's parts, in bytes. */
  public record Sizes(long files, long memtables, long pendingCompaction) {}

  public Sizes sizes() {
    return new Sizes(
        files.property("rocksdb.total-sst-files-size")
            + files.property("rocksdb.total-blob-file-size"),
        files.property("rocksdb.size-all-mem-tables"),
        files.property("rocksdb.estimate-pending-compaction-bytes"));
  }

  /** Estimates the disk space of the keys in {@code [from, to)}, without the latest writes. */
  public long diskBytes(Keyspace keyspace, byte[] from, byte[] to) {
    return files.diskBytes(keyspace, from, to);
  }

  /** Returns the disk space that can be used before {@link #diskFullReason} applies. */
  public long spareBytes() {
    return disk.spareBytes();
  }

  public DeadFiles deadFiles() {
    return deadFiles;
  }

  Upkeep upkeep() {
    return upkeep;
  }

  public Stats stats() {
    return groupCommit.stats();
  }

  /** Returns the failure that ended writing; empty while the store accepts writes. */
  public Optional<StoreException> failure() {
    return Optional.ofNullable(groupCommit.failure());
  }

  public Path folder() {
    return folder;
  }

  /** Writes what is queued, closes the files and unlocks the folder. */
  @Override
  public synchronized void close() {
    groupCommit.close();
    upkeep.close();
    mark.close();
    files.close();
    lock.close();
  }
}
