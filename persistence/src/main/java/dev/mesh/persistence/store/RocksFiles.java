package dev.mesh.persistence.store;

import dev.mesh.persistence.store.Store.Engine;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rocksdb.Checkpoint;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.Options;
import org.rocksdb.PerfContext;
import org.rocksdb.PerfLevel;
import org.rocksdb.Range;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.TableProperties;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * The open RocksDB database. Using a native object after it was closed would crash the process, so
 * every read holds a shared lock, and {@link #close} takes the exclusive lock. Writes and {@link
 * Upkeep} take no lock, and must end before that.
 */
final class RocksFiles implements Engine, AutoCloseable {
  private static final List<Keyspace> ALL = List.of(Keyspace.values());

  private final Path folder;
  private final RocksOptions options;
  private final RocksDB db;
  private final Map<Keyspace, ColumnFamilyHandle> families;
  private final WriteOptions synced = new WriteOptions().setSync(true);
  private final WriteOptions ordered = new WriteOptions().setSync(false);
  private final ReentrantReadWriteLock lifetime = new ReentrantReadWriteLock();
  private final Set<Snapshot> snapshots = Collections.synchronizedSet(new LinkedHashSet<>());
  private boolean closed;

  private RocksFiles(
      Path folder, RocksOptions options, RocksDB db, Map<Keyspace, ColumnFamilyHandle> families) {
    this.folder = folder;
    this.options = options;
    this.db = db;
    this.families = families;
  }

  /** Returns whether RocksDB has created a database in {@code folder}. */
  static boolean exist(Path folder) {
    return Files.exists(folder.resolve("CURRENT"));
  }

  static RocksFiles open(Path folder, StoreSettings settings) {
    return open(
        folder,
        settings,
        ALL,
        (options, families, handles) ->
            RocksDB.open(options, folder.toString(), families, handles));
  }

  /**
   * Opens the files without changing a byte. Reads also see data that so far exists only in the
   * write-ahead log.
   */
  static RocksFiles openReadOnly(Path folder, StoreSettings settings) {
    return openReadOnly(folder, settings, ALL);
  }

  /**
   * Opens only {@link Keyspace#META}, without changing a byte. Every data format has this keyspace,
   * whatever others it has.
   */
  static RocksFiles openMeta(Path folder, StoreSettings settings) {
    return openReadOnly(folder, settings, List.of(Keyspace.META));
  }

  private static RocksFiles openReadOnly(
      Path folder, StoreSettings settings, List<Keyspace> keyspaces) {
    return open(
        folder,
        settings,
        keyspaces,
        (options, families, handles) ->
            RocksDB.openReadOnly(options, folder.toString(), families, handles));
  }

  @FunctionalInterface
  private interface Opening {
    RocksDB open(
        DBOptions options, List<ColumnFamilyDescriptor> families, List<ColumnFamilyHandle> handles)
        throws RocksDBException;
  }

  private static RocksFiles open(
      Path folder, StoreSettings settings, List<Keyspace> keyspaces, Opening opening) {
    OptionalLong mark = SyncedMark.read(folder);
    if (!exist(folder)) {
      SyncedMark.check(folder, mark, 0);
    }
    RocksFiles files =
        open(folder, new RocksOptions(settings, mark.isPresent()), keyspaces, opening);
    try {
      SyncedMark.check(folder, mark, files.sequence());
      BlobFiles.checkSizes(files);
      return files;
    } catch (StoreException e) {
      files.close();
      throw e;
    }
  }

  private static RocksFiles open(
      Path folder, RocksOptions options, List<Keyspace> keyspaces, Opening opening) {
    try {
      if (keyspaces.equals(ALL)) {
        refuseUnknownKeyspaces(folder);
      }
      List<ColumnFamilyDescriptor> descriptors =
          keyspaces.stream()
              .map(keyspace ->
                  new ColumnFamilyDescriptor(keyspace.family(), options.family(keyspace)))
              .toList();
      List<ColumnFamilyHandle> handles = new ArrayList<>();
      RocksDB db = opening.open(options.db(), descriptors, handles);
      Map<Keyspace, ColumnFamilyHandle> families = new EnumMap<>(Keyspace.class);
      Iterator<ColumnFamilyHandle> handle = handles.iterator();
      for (Keyspace keyspace : keyspaces) {
        families.put(keyspace, handle.next());
      }
      return new RocksFiles(folder, options, db, families);
    } catch (RocksDBException e) {
      options.close();
      throw new StoreException(
          "the store in %s cannot be opened (%s); if the disk is full, free some space; if the store is damaged, move the folder away, and the peer joins again as a newcomer"
              .formatted(folder, e.getMessage()),
          e);
    } catch (StoreException e) {
      options.close();
      throw e;
    }
  }

  private static void refuseUnknownKeyspaces(Path folder) throws RocksDBException {
    Set<String> known =
        Stream.of(Keyspace.values())
            .map(keyspace -> new String(keyspace.family(), StandardCharsets.UTF_8))
            .collect(Collectors.toSet());
    try (Options any = new Options()) {
      for (byte[] family : RocksDB.listColumnFamilies(any, folder.toString())) {
        String name = new String(family, StandardCharsets.UTF_8);
        if (!known.contains(name)) {
          throw new StoreException(
              "the store in %s has a column family '%s' that this program does not know; run the newer version that created it"
                  .formatted(folder, name));
        }
      }
    }
  }

  @Override
  public void write(List<Batch> batches, boolean sync) throws RocksDBException {
    long bytes = 0;
    for (Batch batch : batches) {
      bytes += batch.bytes();
    }
    // A batch that grows copies its bytes again and again, each time to untouched memory.
    try (WriteBatch all = new WriteBatch((int) Math.min(bytes, Integer.MAX_VALUE))) {
      for (Batch batch : batches) {
        for (Batch.Change change : batch.changes()) {
          ColumnFamilyHandle family = families.get(change.keyspace);
          switch (change.kind) {
            case PUT -> all.put(family, change.key, change.more);
            case DELETE -> all.delete(family, change.key);
            case DELETE_RANGE -> {
              // An empty range would get a sequence number that a restart does not count.
              if (!Arrays.equals(change.key, change.more)) {
                all.deleteRange(family, change.key, change.more);
              }
            }
          }
        }
      }
      db.write(sync ? synced : ordered, all);
    }
  }

  /** Returns the sequence number of the last change. Like a write, takes no lock. */
  long sequence() {
    return db.getLatestSequenceNumber();
  }

  /** Moves all changes from the write-ahead log to table files. Blocks. */
  void flush() throws RocksDBException {
    try (FlushOptions waiting = new FlushOptions()) {
      db.flush(waiting, List.copyOf(families.values()));
    }
  }

  Collection<TableProperties> tables(Keyspace keyspace) throws RocksDBException {
    return db.getPropertiesOfAllTables(families.get(keyspace)).values();
  }

  /** Rewrites the table files of a keyspace without their dead data. Blocks. */
  void compact(Keyspace keyspace, CompactRangeOptions how) throws RocksDBException {
    db.compactRange(families.get(keyspace), null, null, how);
  }

  /** Changes options of a keyspace until the database is closed. */
  void configure(Keyspace keyspace, MutableColumnFamilyOptions changes) {
    reading(() -> {
      try {
        db.setOptions(families.get(keyspace), changes);
        return changes;
      } catch (RocksDBException e) {
        throw new StoreException(
            "cannot change the options in %s (%s)".formatted(folder, e.getMessage()), e);
      }
    });
  }

  /** Starts to count the reads of this thread, and returns the counters. */
  PerfContext countReads() {
    db.setPerfLevel(PerfLevel.ENABLE_COUNT);
    return db.getPerfContext();
  }

  /**
   * Estimates the size of a range on disk, with its dead data. The range gets the same share of the
   * blob files as of the table files.
   */
  long diskBytes(Keyspace keyspace, byte[] from, byte[] to) {
    return reading(() -> {
      try (Slice first = new Slice(from);
          Slice end = new Slice(to)) {
        return db.getApproximateSizes(
                families.get(keyspace),
                List.of(new Range(first, end)),
                SizeApproximationFlag.INCLUDE_FILES,
                SizeApproximationFlag.INCLUDE_BLOB_FILES)[0];
      }
    });
  }

  /** Deletes the table files within a range, even if a view needs them. */
  void deleteFiles(Keyspace keyspace, byte[] from, byte[] to) {
    reading(() -> {
      try {
        db.deleteFilesInRanges(families.get(keyspace), List.of(from, to), false);
        return keyspace;
      } catch (RocksDBException e) {
        throw new StoreException(
            "cannot delete files in %s (%s)".formatted(folder, e.getMessage()), e);
      }
    });
  }

  List<Snapshot> openViews() {
    return List.copyOf(snapshots);
  }

  /** Returns a reader that always sees the newest state. */
  StoreReader reader() {
    return new RocksReader(this, null);
  }

  /** Returns a reader of the present state, which later writes do not change. */
  StoreReader.View view() {
    return reading(() -> {
      Snapshot snapshot = db.getSnapshot();
      snapshots.add(snapshot);
      return new RocksReader(this, snapshot);
    });
  }

  /** Returns whether a snapshot is still open. */
  boolean holds(Snapshot snapshot) {
    return snapshots.contains(snapshot);
  }

  void release(Snapshot snapshot) {
    lifetime.readLock().lock();
    try {
      if (snapshots.remove(snapshot)) {
        db.releaseSnapshot(snapshot);
      }
    } finally {
      lifetime.readLock().unlock();
    }
  }

  /** Runs a read, and keeps the files open meanwhile. */
  <T> T reading(Supplier<T> read) {
    lifetime.readLock().lock();
    try {
      if (closed) {
        throw new StoreException("the store in " + folder + " is closed");
      }
      return read.get();
    } finally {
      lifetime.readLock().unlock();
    }
  }

  byte[] get(ReadOptions options, Keyspace keyspace, byte[] key) throws RocksDBException {
    return db.get(families.get(keyspace), options, key);
  }

  RocksIterator iterate(ReadOptions options, Keyspace keyspace) {
    return db.newIterator(families.get(keyspace), options);
  }

  /** Returns a numeric property of one keyspace. Like a write, takes no lock. */
  long property(Keyspace keyspace, String name) throws RocksDBException {
    return db.getLongProperty(families.get(keyspace), name);
  }

  /** Returns a numeric property of RocksDB, summed over all keyspaces. */
  long property(String name) {
    return reading(() -> {
      try {
        return db.getAggregatedLongProperty(name);
      } catch (RocksDBException e) {
        throw new StoreException("RocksDB has no property '%s'".formatted(name), e);
      }
    });
  }

  /** Returns the names of the files that the database consists of now. */
  List<String> liveFiles() {
    try {
      return db.getLiveFiles(/* flushMemtable= */ false).files;
    } catch (RocksDBException e) {
      throw new StoreException(
          "cannot list the files in %s (%s)".formatted(folder, e.getMessage()), e);
    }
  }

  /** Reads all rows. RocksDB's own check leaves out the blob files. */
  void verify() {
    for (Keyspace keyspace : families.keySet()) {
      try (ReadOptions once = new ReadOptions().setFillCache(false);
          RocksIterator rows = iterate(once, keyspace)) {
        rows.seekToFirst();
        while (rows.isValid()) {
          rows.next();
        }
        rows.status();
      } catch (RocksDBException e) {
        throw new StoreException(
            "the store in %s is damaged (%s); move the data folder of its peer away, and that peer joins again as a newcomer"
                .formatted(folder, e.getMessage()),
            e);
      }
    }
  }

  void checkpoint(Path target) {
    reading(() -> {
      try (Checkpoint checkpoint = Checkpoint.create(db)) {
        checkpoint.createCheckpoint(target.toString());
        return target;
      } catch (RocksDBException e) {
        throw new StoreException(
            "cannot make a checkpoint in %s (%s); check the free space there"
                .formatted(target, e.getMessage()),
            e);
      }
    });
  }

  Path folder() {
    return folder;
  }

  @Override
  public void close() {
    lifetime.writeLock().lock();
    try {
      if (closed) {
        return;
      }
      closed = true;
      snapshots.forEach(db::releaseSnapshot);
      snapshots.clear();
      families.values().forEach(ColumnFamilyHandle::close);
      db.close();
      synced.close();
      ordered.close();
      options.close();
    } finally {
      lifetime.writeLock().unlock();
    }
  }
}
