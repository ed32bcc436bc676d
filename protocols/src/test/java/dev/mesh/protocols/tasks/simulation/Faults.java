package dev.mesh.protocols.tasks.simulation;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.bids.WorkerLiveness;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.simulation.Coverage.Situation;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.Redistribution;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Disturbs the peers, the logs, the network and the clock, as far as the seed has these features.
 */
final class Faults {
  private final World world;
  private final SeededRandom draws;
  private final List<Runnable> possible = new ArrayList<>();

  // The latest incarnations that the peers know to be over.
  private final Map<PeerId, Long> failed = new HashMap<>();
  private final Map<PeerId, Long> stopped = new HashMap<>();

  Faults(World world) {
    this.world = world;
    this.draws = world.draws;
    add(Feature.ELECTIONS, () -> ledger().depose());
    add(Feature.DISCARDS, this::stopLedger);
    add(Feature.CRASHES, this::crashOrRestart);
    add(Feature.CUT_LINKS, this::cutLink);
    add(Feature.SLOW_COMMITS, () -> ledger().slowUntil = world.now() + draws.between(1_100, 1_600));
    add(Feature.FULL_LOG, () -> ledger().fullUntil = world.now() + draws.below(400));
    add(Feature.HELD_MAIL, () -> ledger().mailHeldUntil = world.now() + draws.below(1_000));
    add(Feature.CLOCK_JUMPS, () -> world.clockErrorMillis = (draws.below(3) - 1) * Scenario.HOUR);
  }

  private void add(Feature feature, Runnable fault) {
    if (world.scenario.has(feature)) {
      possible.add(() -> {
        world.log(() -> "fault: " + feature);
        fault.run();
      });
    }
  }

  private SimulatedLedger ledger() {
    return draws.pick(world.ledgers);
  }

  void begin() {
    if (world.scenario.has(Feature.LOSSY_NETWORK)) {
      world.wire.network.setFaults(draws.below(10), draws.below(10), draws.between(1, 40));
    }
    if (world.scenario.has(Feature.RESTORES)) {
      world.events.after(draws.between(100, world.scenario.faultMillis() - 1), this::restore);
    }
    if (!possible.isEmpty()) {
      world.events.after(draws.below(400), this::disturb);
    }
  }

  private void disturb() {
    if (world.hasFaults()) {
      draws.pick(possible).run();
      world.events.after(draws.between(20, 500), this::disturb);
    }
  }

  void end() {
    world.clockErrorMillis = 0;
    world.wire.network.setFaults(0, 0, 3);
    world.wire.network.heal();
    world.peers.stream().filter(it -> !it.isUp()).forEach(SimulatedPeer::start);
  }

  WorkerLiveness liveness() {
    Map<PeerId, Long> live = new HashMap<>();
    world.livePeers().forEach(it -> live.put(it.id, it.incarnation()));
    return new WorkerLiveness(live, failed, stopped);
  }

  private void crashOrRestart() {
    Optional<SimulatedPeer> down = world.peers.stream().filter(it -> !it.isUp()).findAny();
    if (down.isPresent()) {
      down.get().start();
      return;
    }
    SimulatedPeer peer = draws.pick(world.peers);
    if (draws.chance(25)) {
      peer.giveBack();
      stopped.put(peer.id, peer.incarnation());
    } else if (draws.chance(50)) {
      failed.put(peer.id, peer.incarnation());
    }
    peer.crash();
    world.ledgers.forEach(ledger -> ledger.crashed(peer));
  }

  /** Lets entries pile up, and then deposes their leader, so that a discard can come before one. */
  private void stopLedger() {
    SimulatedLedger ledger = ledger();
    ledger.slowUntil = world.now() + 150;
    world.events.after(100, ledger::depose);
  }

  /** Starts a new mesh from a backup of this instant. Whatever is under way is lost. */
  private void restore() {
    int count = 1 + draws.below(3);
    world.log(() -> "fault: a restore into " + count + " ledgers");
    world.coverage.addIf(count != world.ledgers.size(), Situation.RESTORE_WITH_OTHER_LEDGERS);
    TaskChecks.checkRates(world);
    List<SimulatedLedger> old = List.copyOf(world.ledgers);
    List<LedgerState> backup = old.stream().map(SimulatedLedger::backUp).toList();
    old.forEach(ledger -> ledger.checks.beforeRestore());
    world.peers.forEach(SimulatedPeer::crash);
    world.ledgers.clear();
    // Some restores raise nothing, so that the old counters must be taken over.
    long floor = count == 3 ? 0 : 1_000 * backup.get(0).stamp().wall();
    for (int number = 0; number < count; number++) {
      LedgerId id = new LedgerId(number, count);
      MemoryRows disk = new MemoryRows();
      LedgerState state = new LedgerState(disk, world.scenario.bounds());
      new Redistribution(backup, state, id, () -> disk.store(state)).run(floor);
      state.checkInvariants();
      world.ledgers.add(new SimulatedLedger(world, id, disk.rows));
    }
    world.ledgers.forEach(
        it -> it.checks.afterRestore(old.stream().map(one -> one.checks).toList(), floor));
    world.peers.forEach(SimulatedPeer::replaceDisk);
    world.peers.forEach(SimulatedPeer::start);
    world.ledgers.forEach(SimulatedLedger::elect);
  }

  private void cutLink() {
    List<SimulatedPeer> ends = draws.sample(world.peers, 2);
    world.wire.network.cut(ends.get(0).id, ends.get(1).id);
    world.events.after(
        draws.below(1_500), () -> world.wire.network.heal(ends.get(0).id, ends.get(1).id));
  }
}
