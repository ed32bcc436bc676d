package dev.mesh.persistence.machine;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.UnreadableCommandException;

/**
 * The commands of {@link SessionPart}. The encoding is one byte for the {@link MachinePart} number
 * and the format version, one byte for the kind of command, and then the fields in order.
 */
sealed interface SessionCommand {
  /** The first byte of each command: machine part 2, format version 1. */
  int FORMAT = 0x21;

  Bytes encode();

  /** Opens a session. The answer is the session's number (8 bytes). */
  record Open() implements SessionCommand {
    static final int KIND = 1;

    @Override
    public Bytes encode() {
      return new BinaryWriter(Short.BYTES).u8(FORMAT).u8(KIND).done();
    }
  }

  /**
   * Applies a command of another part, unless it was applied before. The answer is an {@link
   * Answer}.
   *
   * @param sequence the number of this command in its session, counted from 1
   * @param acknowledgedBelow a sequence number. The client has received the answers to all commands
   *     below this number, and will not send those commands again
   */
  record Run(long session, long sequence, long acknowledgedBelow, Bytes command)
      implements SessionCommand {
    static final int KIND = 2;
    static final int OVERHEAD = 2 + 3 * Long.BYTES + Integer.BYTES;

    @Override
    public Bytes encode() {
      return new BinaryWriter(OVERHEAD + command.length())
          .u8(FORMAT)
          .u8(KIND)
          .i64(session)
          .i64(sequence)
          .i64(acknowledgedBelow)
          .bytes(command)
          .done();
    }
  }

  /**
   * Decodes a command.
   *
   * @throws MalformedException if bytes are missing or left over
   * @throws UnreadableCommandException if this build does not know the format or kind
   */
  static SessionCommand decode(Bytes command) {
    BinaryReader in = new BinaryReader(command);
    int format = in.u8();
    int kind = in.u8();
    SessionCommand decoded;
    if (format == FORMAT && kind == Open.KIND) {
      decoded = new Open();
    } else if (format == FORMAT && kind == Run.KIND) {
      decoded = new Run(in.i64(), in.i64(), in.i64(), in.bytes());
    } else {
      throw new UnreadableCommandException(
          "a session command has the unknown format %s and kind %s".formatted(format, kind));
    }
    in.end();
    return decoded;
  }

  /**
   * The outcome of a {@link Run} command. Do not reorder the constants: they are encoded by
   * position.
   */
  enum Status {
    /** The command was applied, now or earlier. */
    DONE,
    /** The command was not applied now. Whether it was applied earlier is no longer known. */
    EXPIRED
  }

  /**
   * The answer to {@link Run}.
   *
   * @param answer the answer of the part that applied the command; empty unless the status is
   *     {@link Status#DONE}
   */
  record Answer(Status status, Bytes answer) {
    Bytes encode() {
      return new BinaryWriter(1 + Integer.BYTES + answer.length())
          .constant(status)
          .bytes(answer)
          .done();
    }

    static Answer decode(Bytes encoded) {
      BinaryReader in = new BinaryReader(encoded);
      return new Answer(in.constant(Status.values()), in.bytes());
    }
  }
}
