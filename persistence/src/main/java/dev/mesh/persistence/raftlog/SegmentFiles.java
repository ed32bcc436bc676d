package dev.mesh.persistence.raftlog;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.LogRecord;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The compacted entries that a leader keeps for followers that are catching up. They are in
 * temporary files beside the store: such a file is written once, frees its space at once, and
 * disappears with the process. A segment that is lost only costs another snapshot. Not thread-safe.
 */
public final class SegmentFiles implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentFiles.class);
  private static final long FILE_BYTES = 16L << 20;

  private record Place(FileChannel file, long position, int length, long checksum) {}

  private final Path folder;

  /** The segments, by their first index. */
  private final NavigableMap<Long, Place> places = new TreeMap<>();

  public SegmentFiles(Path folder) {
    this.folder = folder;
  }

  /**
   * Stores entries that follow those of all earlier segments. After a failure, no segment is left.
   */
  public void add(List<Entry> entries) {
    LogRecord record = new LogRecord.Appended(entries);
    BinaryWriter out = new BinaryWriter(record.encodedSize());
    record.writeTo(out);
    Bytes bytes = out.done();
    try {
      Place place = nextPlace(bytes);
      places.put(entries.get(0).index(), place);
      for (ByteBuffer rest = bytes.buffer(); rest.hasRemaining(); ) {
        place.file().write(rest);
      }
    } catch (IOException e) {
      LOG.warn("The log for a returning peer cannot be kept in {}: {}", folder, e.toString());
      close();
    }
  }

  private Place nextPlace(Bytes bytes) throws IOException {
    Map.Entry<Long, Place> last = places.lastEntry();
    long end = last == null ? FILE_BYTES : last.getValue().position() + last.getValue().length();
    if (end < FILE_BYTES) {
      return new Place(last.getValue().file(), end, bytes.length(), checksum(bytes));
    }
    FileChannel file =
        FileChannel.open(
            Files.createTempFile(folder, "kept-log-", ".tmp"),
            StandardOpenOption.READ,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE);
    return new Place(file, 0, bytes.length(), checksum(bytes));
  }

  /** Returns the segment that begins with an entry; empty if it is dropped or unreadable. */
  public List<Entry> read(long first) {
    Place place = places.get(first);
    try {
      return place == null ? List.of() : read(place);
    } catch (IOException e) {
      LOG.warn("The log for a returning peer cannot be read in {}: {}", folder, e.toString());
      return List.of();
    }
  }

  private static List<Entry> read(Place place) throws IOException {
    byte[] content = new byte[place.length()];
    for (ByteBuffer rest = ByteBuffer.wrap(content); rest.hasRemaining(); ) {
      if (place.file().read(rest, place.position() + rest.position()) < 0) {
        throw new EOFException();
      }
    }
    Bytes bytes = Bytes.wrap(content);
    if (checksum(bytes) != place.checksum()) {
      throw new IOException("a checksum is wrong");
    }
    return ((LogRecord.Appended) LogRecord.readFrom(new BinaryReader(bytes))).entries();
  }

  /** Drops the segments that begin at or before {@code index}. */
  public void dropUpTo(long index) {
    while (!places.isEmpty() && places.firstKey() <= index) {
      FileChannel file = places.pollFirstEntry().getValue().file();
      if (places.isEmpty() || !places.firstEntry().getValue().file().equals(file)) {
        close(file);
      }
    }
  }

  private void close(FileChannel file) {
    try {
      file.close();
    } catch (IOException e) {
      LOG.debug("A temporary file in {} cannot be closed", folder, e);
    }
  }

  private static long checksum(Bytes bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.buffer());
    return crc.getValue();
  }

  @Override
  public void close() {
    dropUpTo(Long.MAX_VALUE);
  }
}
