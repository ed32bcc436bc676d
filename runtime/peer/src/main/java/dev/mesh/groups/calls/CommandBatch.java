package dev.mesh.groups.calls;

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

  public static List<Bytes> split(Bytes batch) {
    ByteBuffer in = batch.buffer();
    byte version = in.get();
    if (version != VERSION) {
      throw new IllegalStateException(
          "a batch of commands has format " + version + "; this version reads " + VERSION);
    }
    List<Bytes> commands = new ArrayList<>();
    while (in.hasRemaining()) {
      int length = in.getInt();
      commands.add(batch.slice(in.position(), length));
      in.position(in.position() + length);
    }
    return commands;
  }
}
