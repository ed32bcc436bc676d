package dev.mesh.persistence.raftlog;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.persistence.store.StoreReader;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.MeshId;
import dev.mesh.protocols.raft.log.Recovery;
import java.util.List;
import java.util.function.Consumer;

/**
 * Checks one group's log in a store that no peer is writing to. The first pass checks each record
 * separately, to find every damaged one. The second pass replays the whole log, as a peer does at
 * startup. Not thread-safe; use it once.
 */
public final class LogCheck {
  private final StoreReader store;
  private final LogFrames frames;
  private final Consumer<String> problem;
  private boolean isWhole = true;
  private long next;
  private long batches;
  private long bytes;

  /**
   * @param problem receives a description of each problem
   */
  public LogCheck(StoreReader store, MeshId mesh, GroupId group, Consumer<String> problem) {
    this.store = store;
    this.frames = new LogFrames(mesh, group);
    this.problem = problem;
  }

  /** Returns the groups that have a log in a store, in order. */
  public static List<GroupId> groups(StoreReader store) {
    return LogFrames.groups(store);
  }

  /**
   * Runs all checks.
   *
   * @param fold receives the records before the first problem
   * @return whether a peer can read this log
   */
  public boolean run(Recovery fold) {
    attempt(this::readEachBatch);
    attempt(() -> fold(fold));
    return isWhole;
  }

  /** Returns the number of batches in the log. */
  public long batches() {
    return batches;
  }

  /** Returns the size of the log in bytes, before compression. */
  public long bytes() {
    return bytes;
  }

  private void readEachBatch() {
    next = frames.readHead(store).first();
    store.scan(Keyspace.LOGS, frames.batchKey(0), frames.endKey(), this::batch);
  }

  private boolean batch(byte[] key, byte[] record) {
    long number = LogFrames.number(key);
    if (number > next) {
      report("the log has a gap: batches %d to %d are missing".formatted(next, number - 1));
    } else if (number < next) {
      report("batch " + number + " exists, but the log begins with batch " + next);
    }
    next = Math.max(next, number + 1);
    batches++;
    bytes += record.length;
    attempt(() -> frames.readBatch(record, store, key));
    return true;
  }

  /**
   * Replays the log into {@code fold}. Ignores a failure if the first pass has already reported
   * problems.
   */
  private void fold(Recovery fold) {
    try {
      LogFrames.Head head = frames.readHead(store);
      new LogReplay(store, frames, head, (number, records) -> {}, fold::add).run();
    } catch (StoreException e) {
      if (isWhole) {
        throw e;
      }
    }
  }

  /** Reports any exception that reading a record throws. */
  private void attempt(Runnable reading) {
    try {
      reading.run();
    } catch (RuntimeException e) {
      report(Failures.describe(e));
    }
  }

  private void report(String what) {
    isWhole = false;
    problem.accept(what);
  }
}
