package dev.mesh.persistence.machine;

import dev.mesh.protocols.Bytes;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/**
 * Installs a snapshot that another peer sends, see {@link SnapshotReader}. The snapshot is staged
 * beside the present state and replaces it in {@link #finish}. Used by the machine's thread.
 */
public final class SnapshotWriter {
  private static final int MAX_RECORD_BYTES = 64 << 20;

  private final StagedState staged;
  private final int machineFormat;
  private final UnaryOperator<CompletionStage<Long>> afterSwitch;
  private long nextOffset;

  /** The beginning of a row whose end is in the next chunk. */
  private byte[] rest = {};

  private boolean begun;
  private boolean complete;
  private long appliedIndex;
  private long rows;

  SnapshotWriter(
      StagedState staged, int machineFormat, UnaryOperator<CompletionStage<Long>> afterSwitch) {
    this.staged = staged;
    this.machineFormat = machineFormat;
    this.afterSwitch = afterSwitch;
  }

  /** The received bytes are not a valid snapshot. Send the snapshot again from offset 0. */
  public static final class SnapshotDamagedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    SnapshotDamagedException(String problem) {
      super("the snapshot cannot be installed: " + problem);
    }
  }

  /** Returns the offset of the next chunk. */
  public long nextOffset() {
    return nextOffset;
  }

  /** Returns whether all chunks have been received, so that only {@link #finish} is left to do. */
  public boolean isComplete() {
    return complete;
  }

  /** Returns the index of the last entry that the snapshot includes; 0 before the first chunk. */
  public long appliedIndex() {
    return appliedIndex;
  }

  /**
   * Writes a chunk into the {@link StagedState}. The returned stage completes when the chunk is
   * readable; wait for that before writing the next chunk, so that only one chunk is held in
   * memory. A chunk that was already staged is ignored.
   *
   * @throws SnapshotDamagedException if the chunk is damaged or leaves a gap
   */
  public CompletionStage<Void> write(long offset, Bytes chunk) {
    checkNotReplaced();
    if (offset + chunk.length() <= nextOffset) {
      return CompletableFuture.completedStage(null);
    }
    if (offset != nextOffset) {
      throw new SnapshotDamagedException(
          "a chunk begins at %d instead of %d".formatted(offset, nextOffset));
    }
    if (chunk.length() <= SnapshotStream.CRC
        || chunk.buffer().getInt() != SnapshotStream.checksum(chunk)) {
      throw new SnapshotDamagedException("the chunk at " + offset + " has a wrong checksum");
    }
    int length = chunk.length() - SnapshotStream.CRC;
    ByteBuffer in = ByteBuffer.allocate(rest.length + length).put(rest);
    chunk.slice(SnapshotStream.CRC, length).copyTo(in);
    stageRows(in.flip());
    nextOffset += chunk.length();
    return staged.write();
  }

  private void stageRows(ByteBuffer in) {
    if (!begun) {
      readHeader(in);
    }
    while (!complete && stageRow(in)) {
      rows++;
    }
    if (complete && in.hasRemaining()) {
      throw new SnapshotDamagedException(in.remaining() + " bytes follow its end");
    }
    rest = new byte[in.remaining()];
    in.get(rest);
  }

  private void readHeader(ByteBuffer in) {
    if (in.remaining() < SnapshotStream.HEADER) {
      throw new SnapshotDamagedException("its header is cut off");
    }
    byte streamFormat = in.get();
    int format = in.getInt();
    if (streamFormat != SnapshotStream.FORMAT || format != machineFormat) {
      throw new SnapshotDamagedException(
          ("it has formats %d and %d, but this version reads %d and %d;"
                  + " run the version that the other peers run")
              .formatted(streamFormat, format, SnapshotStream.FORMAT, machineFormat));
    }
    appliedIndex = in.getLong();
    begun = true;
  }

  /** Stages the next row if it is complete. Otherwise leaves the buffer as it is. */
  private boolean stageRow(ByteBuffer in) {
    in.mark();
    if (in.remaining() >= SnapshotStream.TRAILER
        && in.getInt(in.position()) == SnapshotStream.END) {
      readTrailer(in);
      return false;
    }
    byte[] key = readBlock(in);
    byte[] record = key == null ? null : readBlock(in);
    if (record == null) {
      in.reset();
      return false;
    }
    staged.add(key, record);
    return true;
  }

  /** Reads a length and that many bytes. Returns null if the buffer has too few bytes. */
  private static byte[] readBlock(ByteBuffer in) {
    if (in.remaining() < Integer.BYTES || in.getInt(in.position()) == SnapshotStream.END) {
      return null;
    }
    int length = in.getInt();
    if (length < 0 || length > MAX_RECORD_BYTES) {
      throw new SnapshotDamagedException("it has a record of " + length + " bytes");
    }
    if (in.remaining() < length) {
      return null;
    }
    byte[] block = new byte[length];
    in.get(block);
    return block;
  }

  private void readTrailer(ByteBuffer in) {
    in.getInt();
    long sent = in.getLong();
    if (sent != rows) {
      throw new SnapshotDamagedException("%d of %d rows arrived".formatted(rows, sent));
    }
    complete = true;
  }

  /**
   * Replaces the state of the machine with the snapshot, in one synced write. Until the returned
   * stage completes, the machine must not be called.
   *
   * @param metadata the metadata to store with the state, see {@link StateMachine#snapshotMetadata}
   * @return the index of the last entry that the snapshot contains
   * @throws SnapshotDamagedException if the snapshot is not complete
   */
  public CompletionStage<Long> finish(Bytes metadata) {
    checkNotReplaced();
    if (!complete) {
      throw new SnapshotDamagedException(
          "it ends at byte %d, after %d rows".formatted(nextOffset, rows));
    }
    return afterSwitch.apply(staged.finish(appliedIndex, metadata));
  }

  /** Gives the snapshot up, and frees its disk space. */
  public void drop() {
    staged.drop();
  }

  private void checkNotReplaced() {
    if (staged.isReplaced()) {
      throw new SnapshotDamagedException("this peer has begun to store another state since");
    }
  }
}
