package dev.mesh.groups.calls;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.Bytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Packs many commands into the payload of one log entry. The leader encodes a batch once. The bytes
 * are then stored and sent unchanged, and split without copying when the entry is applied.
 *
 * <p>Layout: format version (1 byte), then for each command its length (4 bytes) and its bytes.
 */
public final class CommandBatch {
  private static final byte VERSION = 1;
  private static final int HEADER = 1;
  private static final int LENGTH = 4;

  private CommandBatch() {}

  /** Returns the bytes that a command of {@code length} bytes takes in a batch. */
  static int sizeOf(int length) {
    return LENGTH + length;
  }

  public static Bytes join(List<Bytes> commands) {
    int size = HEADER;
    for (Bytes command : commands) {
      size += sizeOf(command.length());
    }
    byte[] batch = new byte[size];
    ByteBuffer out = ByteBuffer.wrap(batch).put(VERSION);
    for (Bytes command : commands) {
      out.putInt(command.length());
      command.copyTo(out);
    }
    return Bytes.wrap(batch);
  }

  /**
   * Returns the commands of a batch.
   *
   * @throws BinaryReader.MalformedException if this build cannot read the batch in full
   */
  public static List<Bytes> split(Bytes batch) {
    BinaryReader in = new BinaryReader(batch);
    int version = in.u8();
    if (version != VERSION) {
      throw new BinaryReader.MalformedException(
          "a batch of commands has the unknown format " + version);
    }
    List<Bytes> commands = new ArrayList<>();
    while (in.hasMore()) {
      commands.add(in.bytes());
    }
    return commands;
  }
}
