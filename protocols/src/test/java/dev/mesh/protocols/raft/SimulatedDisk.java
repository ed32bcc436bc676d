package dev.mesh.protocols.raft;

import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.raft.log.LogRecord;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.raft.log.RecoveredState;
import dev.mesh.protocols.raft.log.Recovery;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.ArrayList;
import java.util.List;

/**
 * A peer's log records. After a crash, all synced records remain, and perhaps some of those written
 * after them.
 */
final class SimulatedDisk {
  private final List<LogRecord> records = new ArrayList<>();
  private final Membership bootstrap;

  /** The number of synced records. */
  private int synced;

  SimulatedDisk(Membership bootstrap) {
    this.bootstrap = bootstrap;
  }

  /** Returns the membership with which the log started. */
  Membership bootstrap() {
    return bootstrap;
  }

  /** Returns a copy of the disk with everything synced. */
  SimulatedDisk copy() {
    SimulatedDisk copy = new SimulatedDisk(bootstrap);
    copy.sync(copy.write(records));
    return copy;
  }

  /** Writes records. They survive a crash once {@link #sync} was called with the returned mark. */
  int write(List<LogRecord> more) {
    records.addAll(more);
    return records.size();
  }

  void sync(int mark) {
    synced = Math.max(synced, mark);
  }

  void crash(RandomSource draws) {
    int survive = synced + draws.below(records.size() - synced + 1);
    records.subList(survive, records.size()).clear();
    synced = records.size();
  }

  RecoveredState recover(SnapshotMark machine) {
    deleteCompactedRecords();
    Recovery recovery = new Recovery(bootstrap);
    records.forEach(recovery::add);
    return recovery.recovered(machine);
  }

  /**
   * Deletes the records that are no longer needed by the rules of {@link LogRecord}, if nothing is
   * being written.
   */
  private void deleteCompactedRecords() {
    int last = -1;
    SnapshotMark mark = null;
    for (int i = 0; i < records.size(); i++) {
      LogRecord record = records.get(i);
      if (record instanceof LogRecord.CompactedTo it) {
        mark = it.mark();
        last = i;
      } else if (record instanceof LogRecord.SnapshotInstalled it) {
        mark = it.mark();
        last = i;
      }
    }
    boolean repeated =
        last >= 0
            && last + 1 < records.size()
            && records.get(last + 1) instanceof LogRecord.TermAndVote;
    if (repeated) {
      int drop = 0;
      while (drop < last && !holdsEntryAfter(records.get(drop), mark.index())) {
        drop++;
      }
      records.subList(0, drop).clear();
      synced = records.size();
    }
  }

  private static boolean holdsEntryAfter(LogRecord record, long index) {
    return record instanceof LogRecord.Appended it
        && it.entries().get(it.entries().size() - 1).index() > index;
  }
}
