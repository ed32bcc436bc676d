package dev.mesh.persistence.store;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.FileTrees;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A small file with RocksDB's sequence number of the last synced write. The write-ahead log alone
 * cannot tell a write that a crash has torn from an acknowledged write that the disk has lost. The
 * mark can: a log may end anywhere after the mark, but not before it.
 *
 * <p>Invariant: the mark is never ahead of the synced log, because it is written after the sync. So
 * no crash makes a store refuse its files. Writes do not wait for a sync of the mark: the mark is
 * exact after the end of a process, and as old as the last {@link #sync} after a power cut.
 */
final class SyncedMark implements AutoCloseable {
  static final String FILE = "SYNCED";
  private static final Logger LOG = LoggerFactory.getLogger(SyncedMark.class);
  private static final int BYTES = Long.BYTES + Integer.BYTES;

  private final Path path;

  /** Not a channel, which an interrupt of the writing thread would close. */
  private final RandomAccessFile file;

  private final AtomicBoolean isUnsynced = new AtomicBoolean();
  private final AtomicBoolean hasWarned = new AtomicBoolean();

  /** Used only by the thread that writes. */
  private long sequence;

  private SyncedMark(Path path, RandomAccessFile file, long sequence) {
    this.path = path;
    this.file = file;
    this.sequence = sequence;
  }

  /**
   * Returns the mark among RocksDB's files. Empty for a checkpoint, for the store of an earlier
   * release, and if a crash has interrupted the creation of the mark.
   */
  static OptionalLong read(Path folder) {
    try (InputStream in = Files.newInputStream(folder.resolve(FILE))) {
      ByteBuffer stored = ByteBuffer.wrap(in.readNBytes(BYTES));
      boolean isIntact =
          stored.limit() == BYTES && stored.equals(ByteBuffer.wrap(encode(stored.getLong(0))));
      return isIntact ? OptionalLong.of(stored.getLong(0)) : OptionalLong.empty();
    } catch (NoSuchFileException e) {
      return OptionalLong.empty();
    } catch (IOException e) {
      throw unusable(folder, e);
    }
  }

  /** Refuses files that end at the sequence number {@code recovered}, before their mark. */
  static void check(Path folder, OptionalLong mark, long recovered) {
    if (recovered < mark.orElse(0)) {
      throw new StoreException(
          "the store in %s has lost acknowledged writes: it has synced %d changes, but its files end after %d; move the data folder away, and the peer joins again as a newcomer; if no other peer has the data, restore a backup, or see 'Lost writes' in runtime/docs/operate/recovery.md"
              .formatted(folder, mark.getAsLong(), recovered));
    }
  }

  /**
   * Opens the mark for writing, and creates it if there is none.
   *
   * @param recovered the sequence number of the opened store. Only later numbers are marked: in the
   *     logs of earlier releases, this number may belong to no change, and a restart forgets it
   */
  static SyncedMark open(Path folder, long recovered) {
    Path path = folder.resolve(FILE);
    try {
      if (read(folder).isEmpty()) {
        if (Files.exists(path)) {
          LOG.warn("{} is damaged and is replaced; this start cannot check for lost writes", path);
        }
        FileTrees.sync(Files.write(path, encode(0)));
        FileTrees.sync(folder);
      }
      return new SyncedMark(path, new RandomAccessFile(path.toFile(), "rw"), recovered);
    } catch (IOException e) {
      throw unusable(folder, e);
    }
  }

  /** Notes that all changes up to {@code synced} are on disk. */
  void advanceTo(long synced) {
    if (synced <= sequence) {
      return;
    }
    sequence = synced;
    try {
      file.seek(0);
      file.write(encode(synced));
      isUnsynced.set(true);
    } catch (IOException e) {
      warnOnce(e);
    }
  }

  /** Syncs the mark if it has changed. Any thread may call this method. */
  synchronized void sync() {
    try {
      if (isUnsynced.getAndSet(false)) {
        file.getFD().sync();
      }
    } catch (IOException e) {
      warnOnce(e);
    }
  }

  /** Only warns, because the data is on disk, and an old mark is still true. */
  private void warnOnce(IOException failure) {
    if (!hasWarned.getAndSet(true)) {
      LOG.warn(
          "{} cannot be written ({}), so a later loss of the newest writes may go unnoticed; check the disk's space and health",
          path,
          Failures.describe(failure));
    }
  }

  private static byte[] encode(long sequence) {
    ByteBuffer bytes = ByteBuffer.allocate(BYTES).putLong(sequence);
    CRC32C checksum = new CRC32C();
    checksum.update(bytes.array(), 0, Long.BYTES);
    return bytes.putInt((int) checksum.getValue()).array();
  }

  private static StoreException unusable(Path folder, IOException cause) {
    return new StoreException(
        "%s cannot be used (%s); check its rights and the disk's free space"
            .formatted(folder.resolve(FILE), Failures.describe(cause)),
        cause);
  }

  @Override
  public synchronized void close() {
    sync();
    try {
      file.close();
    } catch (IOException e) {
      warnOnce(e);
    }
  }
}
