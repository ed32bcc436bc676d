package dev.mesh.persistence.store;

/**
 * Reads from a store. Thread-safe. All methods throw {@link StoreException} if the store is closed
 * or the data on disk is damaged.
 */
public interface StoreReader {
  /**
   * The state of a store at one moment, for reading a large range in several steps. An open view
   * keeps deleted data on disk, so close it soon. A view cannot be used after its store is closed.
   * Not thread-safe.
   */
  interface View extends StoreReader, AutoCloseable {
    @Override
    void close();
  }

  /** Receives the keys and values of a scan, in order. */
  @FunctionalInterface
  interface Visitor {
    /** Returns whether the scan should continue. The visitor may keep the arrays. */
    boolean visit(byte[] key, byte[] value);
  }

  /** Returns the value of a key, or null if there is none. The caller owns the array. */
  byte[] get(Keyspace keyspace, byte[] key);

  /**
   * Passes the keys in {@code [from, to)} and their values to {@code visitor}, until it returns
   * false. Writes during the scan are not seen. A slow visitor delays the closing of the store.
   */
  void scan(Keyspace keyspace, byte[] from, byte[] to, Visitor visitor);

  /** Returns the first key in {@code [from, to)}, or null if there is none. */
  default byte[] firstKey(Keyspace keyspace, byte[] from, byte[] to) {
    byte[][] first = {null};
    scan(
        keyspace,
        from,
        to,
        (key, value) -> {
          first[0] = key;
          return false;
        });
    return first[0];
  }

  /** Works like {@link #scan}, from the last key to the first. */
  void scanBackwards(Keyspace keyspace, byte[] from, byte[] to, Visitor visitor);

  /** Returns the last key in {@code [from, to)}, or null if there is none. */
  default byte[] lastKey(Keyspace keyspace, byte[] from, byte[] to) {
    byte[][] last = {null};
    scanBackwards(
        keyspace,
        from,
        to,
        (key, value) -> {
          last[0] = key;
          return false;
        });
    return last[0];
  }

  /** Returns folder, keyspace and key as text, for messages. */
  String describe(Keyspace keyspace, byte[] key);
}
