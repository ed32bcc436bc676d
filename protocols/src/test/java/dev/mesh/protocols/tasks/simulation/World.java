package dev.mesh.protocols.tasks.simulation;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Ring;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.simulation.EventQueue;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Moment;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The parts of one simulated mesh, and its clocks. */
final class World {
  private static final boolean IS_VERBOSE = Boolean.getBoolean("mesh.sim.verbose");
  private static final List<PeerId> PEERS = Stream.of("a", "b", "c").map(PeerId::new).toList();

  static final HashPlacement RING =
      new HashPlacement(Ring.of(PEERS.stream().collect(Collectors.toMap(it -> it, it -> ""))));

  final Scenario scenario;
  final SeededRandom draws;
  final TaskSeedChecks seeds = new TaskSeedChecks();
  final Caches caches = new Caches();
  final Coverage coverage;
  final EventQueue events = new EventQueue();
  final Model model = new Model();
  final Plans plans;
  final Wire wire;
  final Callers callers;
  final Programs programs;
  final StaleReports staleReports;
  final Values values;
  final KeyChecks keys;
  final Batches batches = new Batches(this);
  final List<SimulatedPeer> peers;

  /** The present ledgers, which a restore replaces. */
  final List<SimulatedLedger> ledgers = new ArrayList<>();

  /** The logs of all ledgers so far. */
  final List<LedgerLog> logs = new ArrayList<>();

  /** The error of the wall clock, which all peers share. */
  long clockErrorMillis;

  /** Whether leaders answer without a proof that they still lead, as in release 0.5. */
  boolean answersAtOnce;

  World(Scenario scenario, SeededRandom draws, Coverage coverage) {
    this.scenario = scenario;
    this.draws = draws;
    this.coverage = coverage;
    plans = new Plans(this);
    wire = new Wire(this);
    callers = new Callers(this);
    programs = new Programs(this);
    staleReports = new StaleReports(this);
    values = new Values(this);
    keys = new KeyChecks(this);
    for (int number = 0; number < scenario.ledgers(); number++) {
      ledgers.add(new SimulatedLedger(this, new LedgerId(number, scenario.ledgers()), Map.of()));
    }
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

  /** Returns whether the seed has a feature, and the mesh has the level for it. */
  boolean offers(Feature feature) {
    return scenario.has(feature) && (feature.level == 1 || isAtLevel2());
  }

  /** Returns whether workers are broken, hot and drained now. */
  boolean hasTroubledWorkers() {
    return scenario.has(Feature.TROUBLED_WORKERS)
        && hasFaults()
        && ledgers.stream().allMatch(SimulatedLedger::isAtLevel4);
  }

  boolean isAtLevel3() {
    return scenario.isOfLevel3() || ledgers.stream().allMatch(SimulatedLedger::isAtLevel3);
  }

  boolean isAtLevel2() {
    return scenario.level2At() == 0 || ledgers.stream().allMatch(SimulatedLedger::isAtLevel2);
  }

  /** Returns true with this probability if the mesh offers the feature, and otherwise false. */
  boolean chance(Feature feature, int percent) {
    return offers(feature) && draws.chance(percent);
  }

  /** Draws the id of a task of the wanted sort; now and then that of any task, or of none. */
  String anyId(Predicate<ModelTask> isWanted) {
    List<ModelTask> wanted =
        draws.chance(85) ? model.all.stream().filter(isWanted).toList() : model.all;
    return wanted.isEmpty() ? "unknown" : draws.pick(wanted).id;
  }

  SimulatedPeer anyPeer() {
    return draws.pick(livePeers());
  }

  <T> Optional<T> maybe(int percent, T value) {
    return draws.chance(percent) ? Optional.of(value) : Optional.empty();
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
