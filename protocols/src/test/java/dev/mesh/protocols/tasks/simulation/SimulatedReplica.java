package dev.mesh.protocols.tasks.simulation;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The replica of a ledger at one peer. Its checkpoints reach the disk some time after they are
 * taken.
 */
final class SimulatedReplica {
  private final World world;
  private final SimulatedLedger ledger;
  private final MemoryRows disk;

  /** The changes of the checkpoints that are not written yet. */
  private final Map<Key, Optional<Bytes>> unwritten = new HashMap<>();

  private LedgerState state;

  // Numbers of entries.
  private int applied;
  private int taken;
  private int written;

  SimulatedReplica(World world, SimulatedLedger ledger) {
    this.world = world;
    this.ledger = ledger;
    this.disk = ledger.log.newDisk();
  }

  LedgerState state() {
    return state;
  }

  void start() {
    world.coverage.addIf(written > 0, Coverage.Situation.RESTART_FROM_CHECKPOINT);
    state = new LedgerState(disk, world.scenario.bounds());
    unwritten.clear();
    applied = written;
    taken = written;
  }

  void tick() {
    if (applied < ledger.log.entries().size()) {
      applyAll();
      if (world.draws.chance(3)) {
        state.checkInvariants();
      }
    }
  }

  /** Applies the committed entries. All replicas must give the same verdicts. */
  void applyAll() {
    while (applied < ledger.log.entries().size()) {
      ledger.log.entries().get(applied++).applyTo(state);
      if (taken > written && world.draws.chance(30)) {
        world.coverage.add(Coverage.Situation.LATE_CHECKPOINT);
        write();
      }
      if (world.draws.chance(8)) {
        takeCheckpoint();
      }
    }
  }

  private void takeCheckpoint() {
    state.checkpoint(unwritten::put);
    taken = applied;
  }

  private void write() {
    unwritten.forEach(disk::write);
    unwritten.clear();
    written = taken;
    state.checkpointWritten();
  }

  /** Returns the disk after all committed entries. */
  MemoryRows storedDisk() {
    applyAll();
    takeCheckpoint();
    write();
    return disk;
  }
}
