package dev.mesh.persistence.store;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;

/**
 * Changes that are written atomically, in the order in which they were added. Not thread-safe.
 * Neither the batch nor the arrays in it may be changed after {@link Store#write}.
 */
public final class Batch {
  private static final int OVERHEAD = 16;
  private static final byte[] NOTHING = {};

  /** Up to this many numbered keys are deleted one by one. */
  private static final int MAX_SINGLE_DELETIONS = 64;

  private final List<Change> changes = new ArrayList<>(4);
  private long bytes;

  enum Kind {
    PUT,
    DELETE,
    DELETE_RANGE
  }

  /** A change: {@code more} is the value of a put, or the end of a deleted range. */
  static final class Change {
    final Kind kind;
    final Keyspace keyspace;
    final byte[] key;
    final byte[] more;

    private Change(Kind kind, Keyspace keyspace, byte[] key, byte[] more) {
      this.kind = kind;
      this.keyspace = keyspace;
      this.key = key;
      this.more = more;
    }
  }

  public Batch put(Keyspace keyspace, byte[] key, byte[] value) {
    return add(Kind.PUT, keyspace, key, value);
  }

  /** Deletes a key if it exists. */
  public Batch delete(Keyspace keyspace, byte[] key) {
    return add(Kind.DELETE, keyspace, key, NOTHING);
  }

  /**
   * Deletes all keys in {@code [from, to)}. Begin where the previous deletion has ended: RocksDB
   * splits overlapping ranges, so n ranges with a common start cost n * n / 2 entries outside the
   * heap. Each range also makes the next read sort all unflushed ranges again, so frequent
   * deletions use {@link #deleteNumbered}.
   */
  public Batch deleteRange(Keyspace keyspace, byte[] from, byte[] to) {
    return add(Kind.DELETE_RANGE, keyspace, from, to);
  }

  /**
   * Deletes the keys with the numbers in {@code [from, to)}: a few one by one, and many as a range.
   *
   * @param key returns the key of a number. The keys must sort like their numbers, with no other
   *     key between them
   */
  public Batch deleteNumbered(Keyspace keyspace, long from, long to, LongFunction<byte[]> key) {
    if (to - from > MAX_SINGLE_DELETIONS) {
      return deleteRange(keyspace, key.apply(from), key.apply(to));
    }
    for (long number = from; number < to; number++) {
      delete(keyspace, key.apply(number));
    }
    return this;
  }

  public boolean isEmpty() {
    return changes.isEmpty();
  }

  /** Returns the approximate size of the batch in the write-ahead log. */
  public long bytes() {
    return bytes;
  }

  List<Change> changes() {
    return changes;
  }

  private Batch add(Kind kind, Keyspace keyspace, byte[] key, byte[] more) {
    changes.add(new Change(kind, keyspace, key, more));
    bytes += OVERHEAD + key.length + more.length;
    return this;
  }
}
