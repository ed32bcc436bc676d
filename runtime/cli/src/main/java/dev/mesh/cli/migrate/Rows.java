package dev.mesh.cli.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.protocols.Bytes;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.BiConsumer;

/** Sorted keys with their values, such as the state of a group. */
@FunctionalInterface
interface Rows {

  /** Passes the rows whose keys begin with {@code prefix} to the visitor, in order. */
  void scan(byte[] prefix, BiConsumer<byte[], Bytes> visitor);

  /** Returns the first key after all keys that begin with {@code prefix}. */
  static byte[] after(byte[] prefix) {
    for (int last = prefix.length - 1; last >= 0; last--) {
      if (prefix[last] != -1) {
        byte[] end = Arrays.copyOf(prefix, last + 1);
        end[last]++;
        return end;
      }
    }
    return new byte[] {-1}; // no key of format 2 begins with this byte
  }

  /** Returns the beginning of a persistent actor's keys of one kind. */
  static byte[] ofActor(int kind, String persistenceId) {
    byte[] id = persistenceId.getBytes(UTF_8);
    return ByteBuffer.allocate(1 + Short.BYTES + id.length)
        .put((byte) kind)
        .putShort((short) id.length)
        .put(id)
        .array();
  }

  /** Returns the first key of an actor's rows of one kind that have this sequence number. */
  static byte[] ofActor(int kind, String persistenceId, long seqNr) {
    byte[] actor = ofActor(kind, persistenceId);
    return ByteBuffer.allocate(actor.length + Long.BYTES).put(actor).putLong(seqNr).array();
  }

  /** Reads the text that follows the kind in a key: a persistence id or a namespace. */
  static String nameIn(byte[] key) {
    return new String(key, 1 + Short.BYTES, nameLength(key), UTF_8);
  }

  /** Returns the position of the first byte after {@link #nameIn}. */
  static int afterName(byte[] key) {
    return 1 + Short.BYTES + nameLength(key);
  }

  static long seqNrIn(byte[] key) {
    return ByteBuffer.wrap(key).getLong(afterName(key));
  }

  private static int nameLength(byte[] key) {
    return Short.toUnsignedInt(ByteBuffer.wrap(key).getShort(1));
  }
}
