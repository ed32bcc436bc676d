package dev.mesh.protocols.raft;

import dev.mesh.protocols.Quorum;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.List;

/**
 * The commit rule (§5.3, §5.4.2), and the hand-over of committed entries to the state machine.
 * Leaders use {@link #advanceByCounting}, followers {@link #advanceTo}.
 *
 * <p>Invariants: {@code applied <= handedOut <= committed <= lastIndex}. An entry is handed out
 * only when it is also on this replica's own disk, so that after a crash the state machine is never
 * ahead of the log.
 */
final class Commitment {
  private final RaftState state;
  private long committed;
  private long handedOut;
  private long applied;

  /** Whether a snapshot is replacing the state machine, which takes no entries meanwhile. */
  private boolean machineBusy;

  Commitment(RaftState state, long machineIndex) {
    this.state = state;
    this.committed = machineIndex;
    this.handedOut = machineIndex;
    this.applied = machineIndex;
  }

  long committed() {
    return committed;
  }

  long handedOut() {
    return handedOut;
  }

  long applied() {
    return applied;
  }

  /**
   * Applies the leader's commit rule: an entry is committed when a majority of the voters has it on
   * disk and the entry is from the leader's current term. All entries before it are then committed
   * too (§5.4.2, Figure 8).
   *
   * @param onDisk for each voter, the last entry that it has on disk; this method sorts the array
   */
  void advanceByCounting(long[] onDisk) {
    long index = Quorum.reachedByMajority(onDisk);
    if (index > committed && state.log.termAt(index) == state.term()) {
      committed = index;
    }
  }

  /**
   * Applies the follower's commit rule: the follower adopts the leader's commit index.
   *
   * @param index the leader's commit index, or the last index at which both logs agree, whichever
   *     is lower
   */
  void advanceTo(long index) {
    committed = Math.max(committed, index);
  }

  /**
   * Returns whether an entry of this term is committed; only then does a leader know the commit
   * index (§8).
   */
  boolean isOfTerm(long term) {
    return state.log.termAt(committed) == term;
  }

  /** Hands out committed entries that are on this replica's disk. */
  void handOut() {
    long to = Math.min(committed, state.pendingWrites.persistedIndex());
    while (!machineBusy && handedOut < to) {
      List<Entry> entries =
          state.log.slice(handedOut + 1, to, state.settings.log().maxBytesPerApply());
      handedOut += entries.size();
      state.outbox.act(new Effect.Apply(entries));
    }
  }

  /**
   * Records what the state machine has applied. Reports during a snapshot's installation are
   * ignored.
   */
  void applied(long index) {
    if (machineBusy) {
      return;
    }
    if (index > handedOut) {
      throw new IllegalArgumentException(
          "entry %d is reported as applied, but the last one handed out is %d"
              .formatted(index, handedOut));
    }
    applied = Math.max(applied, index);
  }

  void installing(SnapshotMark mark) {
    machineBusy = true;
    state.outbox.act(new Effect.InstallSnapshot(mark));
  }

  void installed(SnapshotMark mark) {
    if (!machineBusy) {
      throw new IllegalArgumentException(
          "a snapshot at entry %d is reported as installed, but none was requested"
              .formatted(mark.index()));
    }
    machineBusy = false;
    committed = Math.max(committed, mark.index());
    handedOut = mark.index();
    applied = mark.index();
  }

  boolean isMachineBusy() {
    return machineBusy;
  }

  void checkInvariants() {
    boolean ordered =
        state.log.compacted().index() <= applied
            && applied <= handedOut
            && handedOut <= Math.min(committed, state.pendingWrites.persistedIndex())
            && committed <= state.log.lastIndex();
    if (!ordered) {
      throw new IllegalStateException(
          "the order of indexes is broken: compacted %d, applied %d, handed out %d, committed %d, on disk %d, last %d"
              .formatted(
                  state.log.compacted().index(),
                  applied,
                  handedOut,
                  committed,
                  state.pendingWrites.persistedIndex(),
                  state.log.lastIndex()));
    }
  }
}
