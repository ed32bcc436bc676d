package dev.mesh.groups;

import dev.mesh.persistence.machine.SnapshotReader;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.FollowerStatus;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the start, the progress and the end of one snapshot on its way to a follower. */
final class TransferLog {
  private static final Logger LOG = LoggerFactory.getLogger(TransferLog.class);
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final RaftReplica.Parts parts;
  private final PeerId to;
  private final SnapshotReader reader;
  private final long startNanos = System.nanoTime();
  private long loggedNanos = startNanos;

  TransferLog(RaftReplica.Parts parts, PeerId to, SnapshotReader reader) {
    this.parts = parts;
    this.to = to;
    this.reader = reader;
    LOG.info(
        "{} gets a snapshot of {} at entry {}, because the log no longer reaches it",
        to,
        parts.group().describe(),
        reader.appliedIndex());
  }

  static void onReceiving(RaftReplica.Parts parts, SnapshotMark mark) {
    LOG.info(
        "This peer receives a snapshot of {} at entry {}", parts.group().describe(), mark.index());
  }

  void onChunk() {
    if (System.nanoTime() - loggedNanos >= INTERVAL_NANOS) {
      loggedNanos = System.nanoTime();
      LOG.info(
          "The snapshot of {} for {} is at {}",
          parts.group().describe(),
          to,
          reader.progress().describe());
    }
  }

  void onEnd() {
    long match =
        Optional.ofNullable(parts.raft().followers().get(to))
            .map(FollowerStatus::matchIndex)
            .orElse(0L);
    LOG.info(
        "The snapshot of {} for {} is {} after {} MiB and {} s",
        parts.group().describe(),
        to,
        match >= reader.appliedIndex() ? "installed" : "given up",
        reader.progress().sentBytes() >> 20,
        TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos));
  }
}
