package dev.mesh.statemachine.inmemory;

import dev.mesh.protocols.Bytes;
import java.nio.ByteBuffer;

/**
 * The keys under which a machine's state is stored. The state is divided into numbered parts, each
 * a record with its own checksum. A first record holds the number of parts.
 */
final class StatePart {
  /** The format of the records. */
  static final int FORMAT = 1;

  private static final byte COUNT = 1;
  private static final byte PART = 2;

  private StatePart() {}

  static byte[] countKey() {
    return new byte[] {COUNT};
  }

  static Bytes count(int parts) {
    return Bytes.wrap(ByteBuffer.allocate(Integer.BYTES).putInt(parts).array());
  }

  static int readCount(Bytes count) {
    return count.buffer().getInt();
  }

  /** Returns the key of a part; numbers begin with 0. */
  static byte[] key(int number) {
    return ByteBuffer.allocate(1 + Integer.BYTES).put(PART).putInt(number).array();
  }
}
