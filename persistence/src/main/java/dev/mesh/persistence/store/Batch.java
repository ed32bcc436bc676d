package dev.mesh.persistence.store;

import java.util.ArrayList;
import java.util.List;

/**
 * Changes that are written atomically, in the order in which they were added. Not thread-safe.
 * Neither the batch nor the arrays in it may be changed after {@link Store#write}.
 */
public final class Batch {
  private static final int OVERHEAD = 16;
  private static final byte[] NOTHING = {};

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

  /** Deletes all keys in {@code [from, to)}. */
  public Batch deleteRange(Keyspace keyspace, byte[] from, byte[] to) {
    return add(Kind.DELETE_RANGE, keyspace, from, to);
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
