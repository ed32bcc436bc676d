package dev.mesh.protocols.tasks;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.desk.Desk;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.state.LedgerState;

/** What a {@link SimulatedPeer} has for one ledger: its replica with its disk, and its calls. */
final class SimulatedReplica {
  final MemoryRows disk = new MemoryRows();
  LedgerState state;
  KnownLeader knownLeader;
  LedgerCalls calls;

  /** Null unless this replica leads. */
  Desk desk;

  private final SimulatedLedger ledger;
  private int applied;
  private int stored;

  SimulatedReplica(SimulatedLedger ledger) {
    this.ledger = ledger;
  }

  /** Starts the replica. Its last checkpoint and the log have survived; all else is lost. */
  void start() {
    state = new LedgerState(disk);
    applied = stored;
    knownLeader = new KnownLeader();
    calls = new LedgerCalls();
    desk = null;
  }

  void checkpoint() {
    disk.store(state);
    stored = applied;
  }

  /** Applies the next entry of the log, and returns the verdicts. */
  Bytes applyNext() {
    return ledger.apply(applied++, state);
  }

  void applyAll() {
    while (applied < ledger.size()) {
      applyNext();
    }
  }
}
