package dev.mesh.protocols.tasks;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.Orders.AwardId;
import dev.mesh.protocols.tasks.Orders.AwardedTask;
import dev.mesh.protocols.tasks.desk.Desk;
import dev.mesh.protocols.tasks.ledger.LedgerState;
import dev.mesh.protocols.tasks.ledger.WorkerId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** A peer in a {@link TaskSimulation}: its cores, its replica of the ledger and its disk. */
final class SimulatedPeer {
  static final int SLOTS = 4;

  final PeerId id;
  long incarnation = 1;
  boolean up = true;
  Worker worker;

  /** The tasks that were awarded to this peer and wait for a slot. */
  final Deque<AwardedTask> queue = new ArrayDeque<>();

  /** The runs that have not ended. */
  final Map<AwardId, SimulatedRun> runs = new HashMap<>();

  KnownLeader knownLeader;
  LedgerCalls calls;

  /** The leader's {@link Desk}, which assigns tasks to workers; null at other peers. */
  Desk desk;

  final LedgerDisk disk = new LedgerDisk();
  LedgerState state;
  int applied;
  private final SimulatedLog log;

  SimulatedPeer(String name, SimulatedLog log) {
    this.id = new PeerId(name);
    this.log = log;
    start();
  }

  /** Starts the peer. Its last checkpoint and the log have survived; everything else is lost. */
  void start() {
    state = disk.read();
    applied = disk.appliedEntries();
    worker = new Worker(new WorkerId(id, incarnation), SLOTS, 1 << 20);
    worker.offer(Set.of("work"), Set.of(), true, 1);
    queue.clear();
    runs.clear();
    knownLeader = new KnownLeader();
    calls = new LedgerCalls();
    desk = null;
  }

  /** Applies the next entry of the log, and returns the verdicts. */
  Bytes applyNext() {
    return log.apply(applied++, state);
  }

  void applyAll() {
    while (applied < log.size()) {
      applyNext();
    }
  }
}
