package dev.mesh.persistence.machine;

import dev.mesh.protocols.Bytes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;

/**
 * Gives a {@link MachinePart} the newest values of its rows. A changed row is kept here until its
 * change is readable in the store. The cache stays small because {@link GroupStore#whenWritable}
 * limits the changes that wait for the disk. Used by the machine's thread.
 */
public final class WriteBackCache {
  private static final class Row {
    final Bytes value; // null if the row was deleted

    /**
     * The number of the write that contains the value. Not known while the entry is being applied.
     */
    long writeNumber = Long.MAX_VALUE;

    Row(Bytes value) {
      this.value = value;
    }
  }

  private record Unwritten(Bytes key, long writeNumber) {}

  private final GroupStore store;
  private final Map<Bytes, Row> rows = new LinkedHashMap<>();
  private final List<Bytes> changedKeys = new ArrayList<>();
  private final Queue<Unwritten> unwritten = new ArrayDeque<>();

  public WriteBackCache(GroupStore store) {
    this.store = store;
  }

  /** Returns the value of a key, or null if there is none. */
  public Bytes get(byte[] key) {
    Row row = rows.get(Bytes.wrap(key));
    return row == null ? store.get(key) : row.value;
  }

  /**
   * Returns the keys in {@code [from, to)}, and may add some that were just deleted. Looks at every
   * cached row, so it suits a cache with few changes.
   */
  public Set<Bytes> keysIn(byte[] from, byte[] to) {
    Set<Bytes> keys = new LinkedHashSet<>();
    store.scan(from, to, false, (key, value) -> keys.add(Bytes.wrap(key)));
    for (Bytes key : rows.keySet()) {
      byte[] bytes = key.toArray();
      if (Arrays.compareUnsigned(from, bytes) <= 0 && Arrays.compareUnsigned(bytes, to) < 0) {
        keys.add(key);
      }
    }
    return keys;
  }

  /** Stores a value. It is visible to {@link #get} at once. */
  public void put(byte[] key, Bytes value, GroupChanges changes) {
    changes.put(key, value);
    cache(key, value);
  }

  /** Deletes a key. {@link #get} no longer returns its value. */
  public void delete(byte[] key, GroupChanges changes) {
    changes.delete(key);
    cache(key, null);
  }

  private void cache(byte[] key, Bytes value) {
    Bytes wrapped = Bytes.wrap(key);
    rows.put(wrapped, new Row(value));
    changedKeys.add(wrapped);
  }

  /**
   * Notes that all changes since the last call are in the write numbered {@code writeNumber}. Drops
   * the cached rows that are already readable in the store.
   */
  public void onCommitted(long writeNumber) {
    if (changedKeys.isEmpty() && unwritten.isEmpty()) {
      return;
    }
    for (Bytes key : changedKeys) {
      rows.get(key).writeNumber = writeNumber;
      unwritten.add(new Unwritten(key, writeNumber));
    }
    changedKeys.clear();
    long lastWritten = store.lastWritten();
    while (!unwritten.isEmpty() && unwritten.peek().writeNumber() <= lastWritten) {
      Unwritten oldest = unwritten.poll();
      rows.computeIfPresent(
          oldest.key(), (key, row) -> row.writeNumber <= oldest.writeNumber() ? null : row);
    }
  }

  /** Drops all rows. Called when a snapshot has replaced the stored state. */
  public void reset() {
    rows.clear();
    changedKeys.clear();
    unwritten.clear();
  }
}
