package dev.mesh.persistence.machine;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.raft.FollowerStatus;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The state of a machine at one index, read as a stream of chunks with checksums. {@link
 * SnapshotWriter} installs this state at another peer; {@link SnapshotStream} describes the format.
 *
 * <p>An open reader keeps old data on disk, so close it soon. Reading touches the disk. Not
 * thread-safe.
 */
public final class SnapshotReader implements AutoCloseable {
  /** The smallest chunk size that {@link #read} accepts. */
  static final int MIN_CHUNK_BYTES = 64;

  private static final int MAX_POSITIONS = 1024;

  /**
   * A call of {@link #seek} stops after about this many bytes, which take a millisecond to read.
   */
  static final int MAX_SEEK_BYTES = 1 << 20;

  /**
   * A chunk of a snapshot.
   *
   * @param bytes the content, including its CRC-32C; the next chunk begins at this chunk's offset
   *     plus the length of {@code bytes}
   * @param last whether the snapshot ends here
   */
  public record Chunk(Bytes bytes, boolean last) {}

  /**
   * A place in the stream.
   *
   * @param key the row to continue with: empty at the start, null after the last row
   * @param skip the number of bytes of that row that have already been sent
   * @param rows the number of rows that have been sent completely
   */
  private record Position(Bytes key, int skip, long rows) {}

  private final GroupView view;
  private final int machineFormat;
  private final long appliedIndex;

  /** Where the latest chunks began, by offset, so that a lost chunk can be read again. */
  private final NavigableMap<Long, Position> positions = new TreeMap<>();

  SnapshotReader(GroupView view, int machineFormat) {
    this.view = view;
    this.machineFormat = machineFormat;
    this.appliedIndex = view.appliedIndex();
    positions.put(0L, new Position(Bytes.EMPTY, 0, 0));
  }

  /** Returns the index of the last entry that the state contains. */
  public long appliedIndex() {
    return appliedIndex;
  }

  /**
   * Looks for the chunk that begins at {@code offset}, in order to resume a transfer that another
   * reader of the same state has begun. Stops after about 1 MiB, so that the thread is soon free
   * for other work.
   *
   * @param maxBytes the size of the chunks, as for {@link #read}
   * @return false if the search is not finished; call this method again
   */
  public boolean seek(long offset, int maxBytes) {
    Long known = positions.floorKey(offset);
    long begin = known == null ? offset : known;
    long at = begin;
    while (at < offset && at - begin < MAX_SEEK_BYTES) {
      Chunk skipped = read(at, maxBytes);
      at = skipped.last() ? offset : at + skipped.bytes().length();
    }
    return at >= offset;
  }

  /**
   * Reads the chunk that begins at {@code offset}. The offset must be 0, the end of an earlier
   * chunk, or an offset that {@link #seek} has found. The latest 1,024 chunks can be read again.
   *
   * @param maxBytes the largest size of the chunk, at least {@value #MIN_CHUNK_BYTES}
   * @throws IllegalArgumentException if no known chunk begins at {@code offset}; open a new
   *     snapshot
   */
  public Chunk read(long offset, int maxBytes) {
    if (maxBytes < MIN_CHUNK_BYTES) {
      throw new IllegalArgumentException(
          "a chunk of %d bytes is too small; ask for %d or more"
              .formatted(maxBytes, MIN_CHUNK_BYTES));
    }
    Position from = positions.get(offset);
    if (from == null) {
      throw new IllegalArgumentException(
          "no known chunk begins at " + offset + "; open a new snapshot");
    }
    ByteBuffer out = ByteBuffer.allocate(maxBytes).position(SnapshotStream.CRC);
    if (offset == 0) {
      out.put(SnapshotStream.FORMAT).putInt(machineFormat).putLong(appliedIndex);
    }
    Position next = from.key() == null ? from : fill(out, from);
    boolean last = next.key() == null && out.remaining() >= SnapshotStream.TRAILER;
    if (last) {
      out.putInt(SnapshotStream.END).putLong(next.rows());
    }
    Bytes chunk = seal(out);
    if (!last) {
      remember(offset + chunk.length(), next);
    }
    return new Chunk(chunk, last);
  }

  /** Adds rows until the chunk is full; the last row may be cut. Returns where to continue. */
  private Position fill(ByteBuffer out, Position from) {
    Position[] at = {new Position(null, 0, from.rows())};
    view.scanRecords(
        from.key().toArray(),
        (key, record) -> {
          byte[] row = SnapshotStream.row(key, record);
          long sent = at[0].rows();
          int skip = sent == from.rows() ? from.skip() : 0;
          int length = Math.min(out.remaining(), row.length - skip);
          out.put(row, skip, length);
          boolean whole = skip + length == row.length;
          at[0] =
              whole
                  ? new Position(null, 0, sent + 1)
                  : new Position(Bytes.wrap(key), skip + length, sent);
          return whole;
        });
    return at[0];
  }

  @SuppressWarnings("ByteBufferBackingArray") // read() allocates the buffer, so its offset is 0
  private static Bytes seal(ByteBuffer out) {
    Bytes chunk = Bytes.wrap(out.array(), 0, out.position());
    out.putInt(0, SnapshotStream.checksum(chunk));
    return chunk;
  }

  /** Returns how far the snapshot has been read. */
  public FollowerStatus.Snapshot progress() {
    Map.Entry<Long, Position> furthest = positions.lastEntry();
    Bytes key = furthest.getValue().key();
    double share = key == null ? 1 : view.shareBefore(key.toArray());
    return new FollowerStatus.Snapshot(furthest.getKey(), (int) (100 * share));
  }

  private void remember(long offset, Position position) {
    positions.put(offset, position);
    if (positions.size() > MAX_POSITIONS) {
      positions.pollFirstEntry();
    }
  }

  @Override
  public void close() {
    view.close();
  }
}
