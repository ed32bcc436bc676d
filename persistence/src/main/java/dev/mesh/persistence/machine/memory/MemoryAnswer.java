package dev.mesh.persistence.machine.memory;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;

/**
 * The answer to a {@link MemoryCommand}.
 *
 * @param number a result whose meaning depends on the command and the status. After a put, a
 *     deletion or a mismatch: the key's version (0 if the key does not exist). After an expiry: the
 *     number of deleted entries. If the memory is full: the number of keys or bytes in it. After a
 *     transaction: the version of the last value written
 * @param detail the new value of a counter, or the position of the failed comparison in a
 *     transaction; otherwise 0
 */
public record MemoryAnswer(Status status, long number, long detail) {
  MemoryAnswer(Status status, long number) {
    this(status, number, 0);
  }

  /** The outcome of a command. Do not reorder the constants: they are encoded by position. */
  public enum Status {
    DONE,
    /** The key does not have the expected version. Nothing was changed. */
    MISMATCH,
    /** There was nothing to delete. */
    NOT_FOUND,
    /** A name in the command is too long to be stored. */
    DAMAGED,
    /** Another key would exceed the {@link MemoryLimits}. Nothing was changed. */
    TOO_MANY_KEYS,
    /** The added bytes would exceed the {@link MemoryLimits}. Nothing was changed. */
    TOO_MANY_BYTES,
    /** The value is not an integer, or the sum would not fit into 64 bits. Nothing was changed. */
    NO_COUNTER
  }

  Bytes encode() {
    return new BinaryWriter(1 + 2 * Long.BYTES).constant(status).i64(number).i64(detail).done();
  }

  public static MemoryAnswer decode(Bytes answer) {
    BinaryReader in = new BinaryReader(answer);
    return new MemoryAnswer(in.constant(Status.values()), in.i64(), in.i64());
  }
}
