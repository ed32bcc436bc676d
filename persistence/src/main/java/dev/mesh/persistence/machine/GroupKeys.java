package dev.mesh.persistence.machine;

import dev.mesh.persistence.store.Keyspace;
import dev.mesh.protocols.GroupId;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Builds the keys under which the state of a group is stored in {@link Keyspace#MACHINE}. Each key
 * consists of the group (2 bytes), the generation (4 bytes) and the key that the state machine has
 * chosen.
 *
 * <p>A generation is a numbered copy of the group's state, and one generation is current. A
 * received snapshot is written into the next generation, which then becomes current. Generation 0
 * holds only the {@link GroupPointer}, which names the current generation.
 */
final class GroupKeys {
  private static final int PREFIX_BYTES = Short.BYTES + Integer.BYTES;

  private static final byte[] EMPTY = {};

  private GroupKeys() {}

  static byte[] pointer(GroupId group) {
    return key(group, 0, EMPTY);
  }

  /**
   * Returns the key of a generation's applied index. It is the first key of the generation, because
   * the machine's own keys are never empty.
   */
  static byte[] applied(GroupId group, int generation) {
    return key(group, generation, EMPTY);
  }

  static byte[] key(GroupId group, int generation, byte[] machineKey) {
    return ByteBuffer.allocate(PREFIX_BYTES + machineKey.length)
        .putShort((short) group.value())
        .putInt(generation)
        .put(machineKey)
        .array();
  }

  /** Returns the first key of a generation, which is also the end of the generation before it. */
  static byte[] start(GroupId group, int generation) {
    return key(group, generation, EMPTY);
  }

  /** Returns a key that sorts after the keys of all generations of a group. */
  static byte[] end(GroupId group) {
    return ByteBuffer.allocate(PREFIX_BYTES + 1)
        .putShort((short) group.value())
        .putInt(-1)
        .put((byte) -1)
        .array();
  }

  /** Returns a key without its group and generation. */
  static byte[] machineKey(byte[] key) {
    return Arrays.copyOfRange(key, PREFIX_BYTES, key.length);
  }
}
