package dev.mesh.persistence.store;

import java.util.HexFormat;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.Status;

/**
 * Reads from the open database ({@link RocksFiles}): either its newest state or a RocksDB snapshot.
 */
final class RocksReader implements StoreReader.View {
  private static final int KEY_BYTES_SHOWN = 64;

  private final RocksFiles files;
  private final Snapshot snapshot;

  /**
   * @param snapshot what to read; null for the newest state
   */
  RocksReader(RocksFiles files, Snapshot snapshot) {
    this.files = files;
    this.snapshot = snapshot;
  }

  @Override
  public byte[] get(Keyspace keyspace, byte[] key) {
    return files.reading(() -> {
      try (ReadOptions options = options()) {
        return files.get(options, keyspace, key);
      } catch (RocksDBException e) {
        throw unreadable(e);
      }
    });
  }

  @Override
  public void scan(Keyspace keyspace, byte[] from, byte[] to, Visitor visitor) {
    files.reading(() -> {
      try (Slice end = new Slice(to);
          ReadOptions options = options().setIterateUpperBound(end);
          RocksIterator iterator = files.iterate(options, keyspace)) {
        iterator.seek(from);
        while (iterator.isValid() && visitor.visit(iterator.key(), iterator.value())) {
          iterator.next();
        }
        iterator.status();
        return null;
      } catch (RocksDBException e) {
        throw unreadable(e);
      }
    });
  }

  @Override
  public void scanBackwards(Keyspace keyspace, byte[] from, byte[] to, Visitor visitor) {
    files.reading(() -> {
      try (Slice start = new Slice(from);
          Slice end = new Slice(to);
          ReadOptions options = options().setIterateLowerBound(start).setIterateUpperBound(end);
          RocksIterator iterator = files.iterate(options, keyspace)) {
        iterator.seekToLast();
        while (iterator.isValid() && visitor.visit(iterator.key(), iterator.value())) {
          iterator.prev();
        }
        iterator.status();
        return null;
      } catch (RocksDBException e) {
        throw unreadable(e);
      }
    });
  }

  @Override
  public String describe(Keyspace keyspace, byte[] key) {
    int shown = Math.min(key.length, KEY_BYTES_SHOWN);
    return "%s, %s, key %s"
        .formatted(files.folder(), keyspace, HexFormat.of().formatHex(key, 0, shown));
  }

  @Override
  public void close() {
    if (snapshot != null) {
      files.release(snapshot);
    }
  }

  private ReadOptions options() {
    if (snapshot == null) {
      return new ReadOptions();
    }
    if (!files.holds(snapshot)) {
      throw new StoreException("this view of the store in " + files.folder() + " is closed");
    }
    return new ReadOptions().setSnapshot(snapshot);
  }

  private StoreException unreadable(RocksDBException e) {
    String message =
        "the store in %s cannot be read (%s); if it keeps this peer from starting, move the folder away, and the peer joins again as a newcomer"
            .formatted(files.folder(), e.getMessage());
    boolean isDamage = e.getStatus() != null && e.getStatus().getCode() == Status.Code.Corruption;
    return isDamage ? new DamagedRowException(message, e) : new StoreException(message, e);
  }
}
