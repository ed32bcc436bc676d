package dev.mesh.persistence.store;

import java.util.Properties;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.RocksDB;
import org.rocksdb.WALRecoveryMode;

/**
 * RocksDB's options. They suit a small machine. RocksDB detects data that is missing from its older
 * write-ahead logs, and {@link SyncedMark} detects data that is missing from the newest one.
 */
final class RocksOptions implements AutoCloseable {
  private static final int BITS_PER_KEY = 10;
  private static final int BACKGROUND_JOBS = 2;
  private static final int BUFFERS_IN_MEMORY = 4;
  private static final long BLOCK_BYTES = 16 << 10;
  private static final long INFO_LOG_BYTES = 1 << 20;
  private static final int INFO_LOGS = 2;

  // RocksDB advises a flush before range deletions pile up in a memtable. The limit also holds
  // while the write-ahead log is replayed, where releases have left thousands that overlap.
  private static final int MAX_UNFLUSHED_RANGE_DELETIONS = 500;

  // Makes RocksDB refuse a closed write-ahead log that is missing or has become shorter.
  // Given as a property, because the Java API has no setter for this option.
  private static final Properties VERIFY_LOGS = new Properties();

  // Compacts a file early if it has long runs of deleted rows, which a scan is slow to step over.
  private static final Properties COMPACT_DELETIONS = new Properties();

  static {
    RocksDB.loadLibrary();
    VERIFY_LOGS.setProperty("track_and_verify_wals_in_manifest", "true");
    COMPACT_DELETIONS.setProperty(
        "table_properties_collectors",
        "{id=CompactOnDeletionCollector;window_size=20000;deletion_trigger=15000}");
  }

  private final Cache cache;
  private final BloomFilter bloom;
  private final ColumnFamilyOptions family;
  private final ColumnFamilyOptions logs;
  private final DBOptions db;

  /**
   * @param hasMark whether a {@link SyncedMark} checks where the log ends. The log is then cut at
   *     its first damage, because a power cut can leave anything after the last sync. Without a
   *     mark, only an incomplete last record is cut off, and other damage is refused
   */
  RocksOptions(StoreSettings settings, boolean hasMark) {
    cache = new LRUCache(settings.cacheBytes());
    bloom = new BloomFilter(BITS_PER_KEY);
    family =
        ColumnFamilyOptions.getColumnFamilyOptionsFromProps(COMPACT_DELETIONS)
            .setWriteBufferSize(settings.writeBufferBytes())
            .setMemtableMaxRangeDeletions(MAX_UNFLUSHED_RANGE_DELETIONS)
            .setCompressionType(CompressionType.LZ4_COMPRESSION)
            .setMinBlobSize(BlobFiles.MIN_VALUE_BYTES)
            .setBlobFileSize(settings.writeBufferBytes())
            .setBlobCompressionType(CompressionType.LZ4_COMPRESSION)
            .setTableFormatConfig(
                new BlockBasedTableConfig()
                    .setBlockCache(cache)
                    .setBlockSize(BLOCK_BYTES)
                    .setFilterPolicy(bloom)
                    .setCacheIndexAndFilterBlocks(true)
                    // Whole, the filter of a file with many small rows would not fit the cache.
                    .setIndexType(IndexType.kTwoLevelIndexSearch)
                    .setPartitionFilters(true));
    // A Raft log is soon deleted, so compressing it would only cost time.
    logs = new ColumnFamilyOptions(family).setCompressionType(CompressionType.NO_COMPRESSION);
    db =
        DBOptions.getDBOptionsFromProps(VERIFY_LOGS)
            .setCreateIfMissing(true)
            .setCreateMissingColumnFamilies(true)
            .setParanoidChecks(true)
            .setWalRecoveryMode(
                hasMark
                    ? WALRecoveryMode.PointInTimeRecovery
                    : WALRecoveryMode.TolerateCorruptedTailRecords)
            .setMaxTotalWalSize(settings.maxLogBytes())
            .setDbWriteBufferSize(BUFFERS_IN_MEMORY * settings.writeBufferBytes())
            .setMaxBackgroundJobs(BACKGROUND_JOBS)
            .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
            .setMaxLogFileSize(INFO_LOG_BYTES)
            .setKeepLogFileNum(INFO_LOGS)
            .setStatsDumpPeriodSec(0)
            .setStatsPersistPeriodSec(0);
  }

  ColumnFamilyOptions family(Keyspace keyspace) {
    return keyspace == Keyspace.LOGS ? logs : family;
  }

  DBOptions db() {
    return db;
  }

  @Override
  public void close() {
    db.close();
    logs.close();
    family.close();
    bloom.close();
    cache.close();
  }
}
