package dev.mesh.persistence.raftlog;

import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.persistence.store.StoreReader;
import dev.mesh.protocols.raft.log.LogRecord;
import java.util.List;
import java.util.function.Consumer;

/**
 * Reads one group's log from beginning to end, as a starting peer does: checks that no batch is
 * missing, and passes the records on.
 */
final class LogReplay {
  /** Receives each batch before its records are passed on. */
  @FunctionalInterface
  interface BatchSeen {
    void seen(long number, List<LogRecord> records);
  }

  private final StoreReader store;
  private final LogFrames frames;
  private final LogFrames.Head head;
  private final BatchSeen batches;
  private final Consumer<LogRecord> fold;
  private long expected;

  /** Whether records before the compaction point are still being skipped. */
  private boolean atFront;

  LogReplay(
      StoreReader store,
      LogFrames frames,
      LogFrames.Head head,
      BatchSeen batches,
      Consumer<LogRecord> fold) {
    this.store = store;
    this.frames = frames;
    this.head = head;
    this.batches = batches;
    this.fold = fold;
    this.expected = head.first();
    this.atFront = head.first() > 1;
  }

  /**
   * Reads the whole log.
   *
   * @throws StoreException if the log has a gap, is damaged, or belongs to another mesh
   */
  void run() {
    store.scan(Keyspace.LOGS, frames.batchKey(0), frames.endKey(), this::batch);
    if (atFront) {
      throw gap("no later batch exists");
    }
  }

  private boolean batch(byte[] key, byte[] record) {
    long number = LogFrames.number(key);
    if (number != expected) {
      throw gap("batch " + number + " follows");
    }
    expected++;
    List<LogRecord> records = frames.readBatch(record, store, key);
    batches.seen(number, records);
    records.forEach(this::passOn);
    return true;
  }

  /**
   * Passes a record on, unless it comes before the compaction point. Only whole batches are
   * dropped, so the first remaining batch may begin with such records.
   */
  private void passOn(LogRecord record) {
    if (atFront) {
      boolean begins =
          GroupLog.lastIndex(record) > head.mark()
              || GroupLog.mark(record).filter(it -> it.index() == head.mark()).isPresent();
      if (!begins) {
        return;
      }
      atFront = false;
    }
    fold.accept(record);
  }

  private StoreException gap(String found) {
    return new StoreException(
        "the Raft log of %s has a gap at %s: batch %d is missing, and %s"
            .formatted(
                frames.group(),
                store.describe(Keyspace.LOGS, frames.batchKey(expected)),
                expected,
                found));
  }
}
