package dev.mesh.persistence.raftlog;

import dev.mesh.persistence.store.Store.WriteCallback;
import dev.mesh.protocols.raft.log.LogRecord;
import java.util.List;
import java.util.Optional;

/** Appends to the Raft log of one group. Not thread-safe. */
public interface LogWriter {
  /**
   * Queues a batch after all earlier ones.
   *
   * @param batch the number that the Raft core gave this batch; the numbers are consecutive and
   *     start at 1 each time the log is opened
   * @param callback runs on the thread that writes, once the batch is synced. After a failure the
   *     store refuses all writes, so the caller must stop the Raft core
   */
  void append(long batch, List<LogRecord> records, WriteCallback callback);

  /**
   * Returns why the log should not grow now; empty if there is room. {@link #append} accepts a
   * batch in either case.
   */
  Optional<String> busyReason();
}
