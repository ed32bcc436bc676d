package dev.mesh.task.builtin;

import dev.mesh.memory.Consistency;
import dev.mesh.memory.Listing;
import dev.mesh.memory.Memory;
import dev.mesh.memory.MemoryException;
import dev.mesh.memory.MemoryUsage;
import dev.mesh.persistence.Stages;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Writes the output of one attempt to the shared memory, as {@link StoredOutput} describes. The
 * reader deletes the chunks; otherwise they expire.
 */
final class OutputStore {
  private static final Duration TTL = Duration.ofHours(1);
  private static final long PAUSE_MILLIS = 500;
  private static final int PARALLEL_WRITES = 8;

  /** Output fills a group only up to this share, so that applications can still write. */
  private static final double MAX_SHARE = 0.75;

  private final Memory memory;
  private final long token;
  private final Duration patience;

  /**
   * @param memory the namespace of the task
   * @param patience how long to wait for room, or for a majority
   */
  OutputStore(Memory memory, long token, Duration patience) {
    this.memory = memory;
    this.token = token;
    this.patience = patience;
  }

  /**
   * Stores both streams. Waits while the memory has no room, because readers make room.
   *
   * @throws MemoryException if the output cannot be stored
   */
  StoredOutput store(CapturedStream stdout, CapturedStream stderr) throws InterruptedException {
    StoredOutput place = new StoredOutput(token, stdout.size(), stderr.size());
    long startNanos = System.nanoTime();
    while (true) {
      try {
        checkRoom(place.bytes());
        write(place, stdout, stderr);
        return place;
      } catch (MemoryException e) {
        boolean mayPass = e.isTemporary() || e.code() == MemoryException.Code.FULL;
        if (!mayPass || System.nanoTime() - startNanos >= patience.toNanos()) {
          throw e;
        }
        Thread.sleep(PAUSE_MILLIS);
      }
    }
  }

  private void checkRoom(long bytes) throws InterruptedException {
    MemoryUsage usage = Stages.await(memory.usage());
    long allowed = (long) (usage.maxBytes() * MAX_SHARE);
    if (usage.bytes() + bytes > allowed) {
      throw new MemoryException(
          bytes > allowed ? MemoryException.Code.TOO_LARGE : MemoryException.Code.FULL,
          "Raft group %d of the shared memory has no room for %d bytes; see 'mesh kv usage', or raise mesh.memory.max-bytes"
              .formatted(usage.group(), bytes));
    }
  }

  /** Writes all chunks or none, so that attempts that wait for room never hold any. */
  private void write(StoredOutput place, CapturedStream stdout, CapturedStream stderr)
      throws InterruptedException {
    int begun = 0;
    try {
      while (begun < place.chunks()) {
        int first = begun;
        begun = Math.min(place.chunks(), first + PARALLEL_WRITES);
        Stages.await(
            Stages.each(
                IntStream.range(first, begun).boxed().toList(),
                i -> memory.put(place.key(i), chunk(i, stdout, stderr), TTL)));
      }
    } catch (RuntimeException e) {
      delete(IntStream.range(0, begun).mapToObj(place::key).toList());
      throw e;
    } catch (InterruptedException e) {
      IntStream.range(0, begun).forEach(i -> memory.delete(place.key(i)));
      throw e;
    }
  }

  private static byte[] chunk(int number, CapturedStream stdout, CapturedStream stderr) {
    long from = (long) number * StoredOutput.CHUNK_BYTES;
    byte[] first = stdout.read(from, StoredOutput.CHUNK_BYTES);
    byte[] second =
        stderr.read(Math.max(0, from - stdout.size()), StoredOutput.CHUNK_BYTES - first.length);
    return ByteBuffer.allocate(first.length + second.length).put(first).put(second).array();
  }

  /** Deletes the output of the task's earlier attempts, which nobody will read. */
  void deleteEarlier() throws InterruptedException {
    try {
      String after = "";
      Listing page;
      do {
        page =
            Stages.await(
                memory.list(
                    new Listing.Query("", after, Memory.MAX_LIST, Consistency.LINEARIZABLE)));
        List<String> keys = page.entries().stream().map(Listing.Keyed::key).toList();
        delete(keys.stream().filter(key -> StoredOutput.isEarlier(key, token)).toList());
        after = keys.isEmpty() ? after : keys.get(keys.size() - 1);
      } while (page.more());
    } catch (MemoryException e) {
      // the chunks expire
    }
  }

  /** Waits for the deletions, so that none overtakes a later write. Ignores their failures. */
  private void delete(List<String> keys) throws InterruptedException {
    Stages.await(Stages.each(keys, key -> memory.delete(key).exceptionally(failure -> false)));
  }
}
