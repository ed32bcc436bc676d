package dev.mesh.groups;

import dev.mesh.groups.calls.GroupSettings;
import dev.mesh.persistence.machine.StateMachine;
import dev.mesh.protocols.raft.FollowerStatus;
import dev.mesh.protocols.raft.Input;
import dev.mesh.protocols.raft.Raft;
import java.util.Optional;

/**
 * Decides when a replica's log is compacted, and up to which entry.
 *
 * <ul>
 *   <li>Nothing happens while the log is below {@code log-bytes-in-heap}.
 *   <li>Above this size, the log is compacted. An entry is kept if the state machine has not stored
 *       it yet, or if a follower still needs it.
 *   <li>Above twice this size, slow followers are ignored: they get a snapshot.
 * </ul>
 */
final class LogCompactor {
  private final Raft raft;
  private final StateMachine machine;
  private final GroupSettings settings;

  LogCompactor(Raft raft, StateMachine machine, GroupSettings settings) {
    this.raft = raft;
    this.machine = machine;
    this.settings = settings;
  }

  /** Returns whether the log is so large that it needs a compaction. */
  boolean isNeeded() {
    return raft.logBytes() > settings.logBytesInHeap();
  }

  /**
   * Returns the compaction that is due, if any. Call this method at every flush, because the
   * machine may have stored its state since the previous flush. While a full log refuses commands,
   * only heartbeats cause a flush.
   */
  Optional<Input> nextCompaction() {
    if (!isNeeded()) {
      return Optional.empty();
    }
    long bytes = raft.logBytes();
    machine.requestSnapshot(bytes > settings.raft().log().maxLogBytes() / 2);
    long stored = machine.storedIndex();
    boolean ignoreFollowers = bytes > 2 * settings.logBytesInHeap();
    long index = ignoreFollowers ? stored : Math.min(stored, slowestFollower(stored));
    return index >= raft.firstIndex() ? Optional.of(new Input.Compact(index)) : Optional.empty();
  }

  private long slowestFollower(long orElse) {
    return raft.followers().values().stream()
        .mapToLong(FollowerStatus::matchIndex)
        .min()
        .orElse(orElse);
  }
}
