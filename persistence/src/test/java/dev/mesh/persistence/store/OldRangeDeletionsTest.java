package dev.mesh.persistence.store;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Opens a folder in whose write-ahead log a release has left overlapping range deletions. */
class OldRangeDeletionsTest {
  private static final int DELETIONS = 1400;

  @TempDir Path folder;

  @Test
  void theLogIsFlushedInPartsWhileItIsReplayed() throws RocksDBException {
    StoreSettings settings = StoreFixtures.settings();
    RocksFiles.open(folder, settings).close();
    deleteFromZeroWithoutLimit();

    try (RocksFiles files = RocksFiles.open(folder, settings)) {
      // RocksDB merges four files, and the memory of a flush grows with the square of its ranges.
      assertEquals(3, files.tables(Keyspace.EVENTS).size());
      assertArrayEquals(key(DELETIONS), files.reader().firstKey(Keyspace.EVENTS, key(0), key(-1)));
    }
  }

  private void deleteFromZeroWithoutLimit() throws RocksDBException {
    List<ColumnFamilyDescriptor> families =
        Stream.of(Keyspace.values()).map(it -> new ColumnFamilyDescriptor(it.family())).toList();
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    try (RocksDB db = RocksDB.open(folder.toString(), families, handles)) {
      ColumnFamilyHandle events = handles.get(List.of(Keyspace.values()).indexOf(Keyspace.EVENTS));
      for (int number = 1; number <= DELETIONS; number++) {
        db.put(events, key(number), key(number));
        db.deleteRange(events, key(0), key(number));
      }
    }
  }

  private static byte[] key(long number) {
    return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
  }
}
