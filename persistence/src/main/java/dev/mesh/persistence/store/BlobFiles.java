package dev.mesh.persistence.store;

import dev.mesh.failures.Failures;
import java.io.File;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files in which RocksDB keeps the large values of the state machines. A compaction then moves
 * only their keys, so such a value is written once (Lu et al., "WiscKey", FAST 2016).
 *
 * <p>RocksDB deletes a blob file when compactions have dropped all its keys. The other dead values
 * stay until {@link Upkeep} lets {@link #rewriteOldest} copy the live ones.
 */
final class BlobFiles {
  /** A smaller value shares its block of a table file with others, and is compressed with them. */
  static final int MIN_VALUE_BYTES = 16 << 10;

  private static final Logger LOG = LoggerFactory.getLogger(BlobFiles.class);

  /** Each file counts as so much dead data, so that many small ones are merged in the end. */
  private static final long FILE_WEIGHT_BYTES = 128 << 10;

  private final RocksFiles files;
  private final AtomicBoolean isEnabled = new AtomicBoolean();

  BlobFiles(RocksFiles files) {
    this.files = files;
  }

  /** Refuses a store whose blob files are missing or cut short. RocksDB opens them only to read. */
  static void checkSizes(RocksFiles files) {
    List<String> names = files.liveFiles();
    long expected = files.property("rocksdb.live-blob-file-size");
    long found =
        names.stream()
            .filter(it -> it.endsWith(".blob"))
            .mapToLong(it -> new File(files.folder().toFile(), it).length())
            .sum();
    // A flush or a compaction may have changed the files meanwhile.
    if (found < expected && names.equals(files.liveFiles())) {
      throw new StoreException(
          "the store in %s is damaged: its files *.blob have %d of %d bytes; if the folder is a copy, copy all its files again; otherwise move it away, and the peer joins again as a newcomer"
              .formatted(files.folder(), found, expected));
    }
  }

  /** Lets later flushes write blob files. Existing ones are read in any case. */
  void enable() {
    if (isEnabled.getAndSet(true)) {
      return;
    }
    try {
      files.configure(
          Keyspace.MACHINE, MutableColumnFamilyOptions.builder().setEnableBlobFiles(true).build());
    } catch (StoreException e) {
      LOG.warn("Large values stay in the table files, which is slower: {}", Failures.describe(e));
    }
  }

  /** Returns the size of a keyspace's files, with their dead values and their own weight. */
  long weightBytes(Keyspace keyspace) throws RocksDBException {
    return files.property(keyspace, "rocksdb.live-blob-file-size")
        + FILE_WEIGHT_BYTES * files.property(keyspace, "rocksdb.num-blob-files");
  }

  /**
   * Compacts a keyspace, and copies the live values of its oldest blob files into new ones. Blocks.
   *
   * @param share the share of the files, from 0 to 1
   */
  void rewriteOldest(Keyspace keyspace, double share, CompactRangeOptions how)
      throws RocksDBException {
    collectGarbage(keyspace, share);
    try {
      files.compact(keyspace, how);
    } finally {
      collectGarbage(keyspace, 0);
    }
  }

  private void collectGarbage(Keyspace keyspace, double share) {
    files.configure(
        keyspace,
        MutableColumnFamilyOptions.builder()
            .setEnableBlobGarbageCollection(share > 0)
            .setBlobGarbageCollectionAgeCutoff(share)
            .build());
  }
}
