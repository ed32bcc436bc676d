package dev.mesh.protocols.tasks.simulation;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Ring;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.simulation.EventQueue;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.Moment;
import dev.mesh.protocols.tasks.ledger.LedgerId;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The parts of one simulated mesh, and its clocks. */
final class World {
  private static final boolean IS_VERBOSE = Boolean.getBoolean("mesh.sim.verbose");
  private static final List<PeerId> PEERS = Stream.of("a", "b", "c").map(PeerId::new).toList();

  static final HashPlacement RING =
      new HashPlacement(Ring.of(PEERS.stream().collect(Collectors.toMap(it -> it, it -> ""))));

  final Scenario scenario;
  final SeededRandom draws;
  final Coverage coverage;
  final EventQueue events = new EventQueue();
  final Model model = new Model();
  final Plans plans;
  final Wire wire;
  final Callers callers;
  final Programs programs;
  final StaleReports staleReports;
  final List<SimulatedLedger> ledgers;
  final List<SimulatedPeer> peers;

  /** The error of the wall clock, which all peers share. */
  long clockErrorMillis;

  World(Scenario scenario, SeededRandom draws, Coverage coverage) {
    this.scenario = scenario;
    this.draws = draws;
    this.coverage = coverage;
    plans = new Plans(this);
    wire = new Wire(this);
    callers = new Callers(this);
    programs = new Programs(this);
    staleReports = new StaleReports(this);
    ledgers =
        IntStream.range(0, scenario.ledgers())
            .mapToObj(number -> new SimulatedLedger(this, new LedgerId(number, scenario.ledgers())))
            .toList();
    peers = PEERS.stream().map(id -> new SimulatedPeer(this, id)).toList();
  }

  long now() {
    return events.now();
  }

  /** Returns the time that a correct wall clock shows. */
  long trueTime() {
    return 100 * Scenario.HOUR + now();
  }

  Moment moment() {
    return new Moment(trueTime() + clockErrorMillis, now());
  }

  boolean hasFaults() {
    return now() < scenario.faultMillis();
  }

  /** Returns true with this probability if the seed has the feature, and otherwise false. */
  boolean chance(Feature feature, int percent) {
    return scenario.has(feature) && draws.chance(percent);
  }

  SimulatedLedger ledgerOf(String id) {
    return ledgers.get(LedgerId.numberOf(id, ledgers.size()));
  }

  SimulatedPeer peer(PeerId id) {
    return peers.get(PEERS.indexOf(id));
  }

  List<SimulatedPeer> livePeers() {
    return peers.stream().filter(SimulatedPeer::isUp).toList();
  }

  void log(Supplier<String> text) {
    if (IS_VERBOSE) {
      System.out.println(now() + " " + text.get());
    }
  }
}
