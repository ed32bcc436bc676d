package dev.mesh.groups.calls;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Packs many commands into the payload of one log entry. The leader encodes a batch once. The bytes
 * are then stored and sent unchanged, and split without copying when the entry is applied.
 *
 * <p>Layout: format version (1 byte), then for each command its length (4 bytes) and its bytes.
 * Above the base level, the format is {@value #WITH_LEVEL}, and the feature level (4 bytes) comes
 * before the commands.
 */
public final class CommandBatch {
  private static final byte VERSION = 1;
  private static final byte WITH_LEVEL = 2;
  private static final int HEADER = 1;
  private static final int LENGTH = 4;

  private CommandBatch() {}

  /** Returns the bytes that a command of {@code length} bytes takes in a batch. */
  static int sizeOf(int length) {
    return LENGTH + length;
  }

  /** Returns a batch at the base level. */
  public static Bytes join(List<Bytes> commands) {
    return join(Build.BASE_LEVEL, commands);
  }

  /** Returns a batch that every replica applies by the rules of a feature level. */
  public static Bytes join(int level, List<Bytes> commands) {
    boolean isBase = level == Build.BASE_LEVEL;
    int size = isBase ? HEADER : HEADER + Integer.BYTES;
    for (Bytes command : commands) {
      size += sizeOf(command.length());
    }
    byte[] batch = new byte[size];
    ByteBuffer out = ByteBuffer.wrap(batch);
    if (isBase) {
      out.put(VERSION);
    } else {
      out.put(WITH_LEVEL).putInt(level);
    }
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
    readLevel(in);
    List<Bytes> commands = new ArrayList<>();
    while (in.hasMore()) {
      commands.add(in.bytes());
    }
    return commands;
  }

  /** Returns the feature level of a batch. */
  public static int levelOf(Bytes batch) {
    return readLevel(new BinaryReader(batch));
  }

  private static int readLevel(BinaryReader in) {
    int version = in.u8();
    return switch (version) {
      case VERSION -> Build.BASE_LEVEL;
      case WITH_LEVEL -> in.i32();
      default ->
          throw new BinaryReader.MalformedException(
              "a batch of commands has the unknown format " + version);
    };
  }
}
