package dev.mesh.persistence.local;

import dev.mesh.persistence.store.StoreException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Builds the keys under which the data of persistent actors is stored. A key consists of the kind
 * of data, the length of the persistence id, the id, and any numbers (big-endian). So keys sort by
 * actor and number. Because the length comes first, the keys of two actors stay apart even if one
 * id is a prefix of the other.
 */
final class ActorKeys {
  /** The longest persistence id, in bytes of UTF-8. */
  static final int MAX_ID = 0xFFFF;

  private ActorKeys() {}

  /**
   * Returns the key of a value that has no sequence number. Each actor has one such value of each
   * kind.
   */
  static byte[] of(byte kind, String id) {
    return begin(kind, id, 0).array();
  }

  /**
   * Returns the key of a numbered value. Keys are compared unsigned, so {@code number + 1} sorts
   * after {@code number} even for the largest {@code long}.
   */
  static byte[] of(byte kind, String id, long number) {
    return begin(kind, id, Long.BYTES).putLong(number).array();
  }

  /** Returns the key of one part of a numbered value. */
  static byte[] of(byte kind, String id, long number, int part) {
    return begin(kind, id, Long.BYTES + Integer.BYTES).putLong(number).putInt(part).array();
  }

  /** Returns the number at the end of a key. */
  static long number(byte[] key) {
    return ByteBuffer.wrap(key).getLong(key.length - Long.BYTES);
  }

  /** Returns the part at the end of a key. */
  static int part(byte[] key) {
    return ByteBuffer.wrap(key).getInt(key.length - Integer.BYTES);
  }

  private static ByteBuffer begin(byte kind, String id, int more) {
    byte[] utf8 = id.getBytes(StandardCharsets.UTF_8);
    if (utf8.length > MAX_ID) {
      throw new StoreException(
          "persistence id '%2$s...' has %1$d bytes; use one of at most %3$d bytes"
              .formatted(utf8.length, id.substring(0, 40), MAX_ID));
    }
    return ByteBuffer.allocate(1 + Short.BYTES + utf8.length + more)
        .put(kind)
        .putShort((short) utf8.length)
        .put(utf8);
  }
}
