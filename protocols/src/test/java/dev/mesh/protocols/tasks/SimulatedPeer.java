package dev.mesh.protocols.tasks;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.Orders.AwardId;
import dev.mesh.protocols.tasks.Orders.AwardedTask;
import dev.mesh.protocols.tasks.ledger.WorkerId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A peer in a {@link TaskSimulation}: its worker, and a replica of each ledger. */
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

  private final List<SimulatedReplica> replicas;

  SimulatedPeer(String name, List<SimulatedLedger> ledgers) {
    this.id = new PeerId(name);
    this.replicas = ledgers.stream().map(SimulatedReplica::new).toList();
    start();
  }

  SimulatedReplica of(SimulatedLedger ledger) {
    return replicas.get(ledger.id.number());
  }

  void start() {
    replicas.forEach(SimulatedReplica::start);
    worker = new Worker(new WorkerId(id, incarnation), SLOTS, 1 << 20, replicas.size());
    worker.offer(Set.of("work"), Set.of(), true, 1);
    queue.clear();
    runs.clear();
  }

  Optional<SimulatedRun> run(AwardId run) {
    return Optional.ofNullable(runs.get(run));
  }

  boolean withdraw(AwardId run) {
    return queue.removeIf(it -> it.id().equals(run.id()) && it.token() == run.token());
  }
}
