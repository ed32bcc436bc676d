package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.bids.WorkerLiveness;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * One seed of the simulation: three peers with one to three ledgers. A seed has four phases.
 *
 * <ol>
 *   <li>Applications call while faults happen.
 *   <li>The faults are over. All tasks must end, beside endless loops and tasks without a worker.
 *   <li>Those get a worker or are cancelled. All calls must be answered, and the mesh must rest.
 *   <li>The retention passes. Nothing but counters and the states of keys may be left on the disks.
 * </ol>
 */
public final class TaskSimulation {
  private static final long TICK_MILLIS = 100;

  /** The interval of the ticks while no ledger commits anything. */
  private static final long QUIET_TICK_MILLIS = 900;

  /** The longest time for a phase without faults. */
  private static final long MAX_PHASE_MILLIS = 1_500_000;

  private final World world;
  private final Faults faults;
  private final Workload workload;

  TaskSimulation(Scenario scenario, SeededRandom draws, Coverage coverage) {
    world = new World(scenario, draws, coverage);
    faults = new Faults(world);
    workload = new Workload(world);
  }

  /** Lets the leaders answer as those of release 0.5 do. */
  TaskSimulation answeringAtOnce() {
    world.answersAtOnce = true;
    return this;
  }

  /** Runs a seed at level 1 with the bounds of real peers, and returns each ledger's entries. */
  public static List<List<Bytes>> entriesOfLevel1(SeededRandom draws) {
    Scenario scenario = Scenario.draw(draws).atLevel1WithRealBounds();
    return new TaskSimulation(scenario, draws, new Coverage())
        .run().stream()
            .map(log -> log.entries().stream().map(LedgerLog.Entry::bytes).toList())
            .toList();
  }

  /** Runs a seed, and returns the log of each ledger. */
  public static List<LedgerLog> logsOf(long seed) {
    SeededRandom draws = new SeededRandom(seed);
    return new TaskSimulation(Scenario.draw(draws), draws, new Coverage()).run();
  }

  /**
   * Runs seeds up to a feature level. Returns the logs of the first hundred, and of each later seed
   * that meets something new.
   */
  public static List<LedgerLog> logsThatMeetEverything(int level, int seeds) {
    List<LedgerLog> logs = new ArrayList<>();
    Coverage coverage = new Coverage();
    for (long seed = 1; seed <= seeds; seed++) {
      Set<String> missing = coverage.missing();
      SeededRandom draws = new SeededRandom(seed);
      List<LedgerLog> more =
          new TaskSimulation(Scenario.draw(draws).upTo(level), draws, coverage).run();
      logs.addAll(seed <= 100 || !missing.equals(coverage.missing()) ? more : List.of());
    }
    return logs;
  }

  /** Runs the seed, and returns the log of each ledger. */
  List<LedgerLog> run() {
    world.log(world.scenario::toString);
    world.peers.forEach(SimulatedPeer::start);
    world.ledgers.forEach(SimulatedLedger::elect);
    faults.begin();
    workload.begin();
    while (world.hasFaults()) {
      advance(TICK_MILLIS);
    }
    faults.end();
    world.ledgers.forEach(SimulatedLedger::compareReplicas);
    if (world.scenario.level2At() != Scenario.NEVER) { // level 1 lets tasks starve
      await("tasks starve", this::haveOthersEnded);
    }
    await(
        "submissions have no answer", () -> world.callers.unanswered().noneMatch(this::isPending));
    workload.releaseOrphans();
    await("the mesh does not rest", this::cancelLoopsAndRest);
    TaskChecks.checkRates(world);
    if (world.scenario.highestLevel() > 2
        && world.scenario.level3At()
            == 0) { // at level 2, a repeated task lets a later one overtake
      workload.checkOrderOfSubmissions();
    }
    WorkflowChecks.checkCleanups(world.model);
    exportAll();
    forgetAll();
    return world.logs;
  }

  private void exportAll() {
    if (world.ledgers.stream().allMatch(SimulatedLedger::isAtLevel5)) {
      advance(TICK_MILLIS);
      world.ledgers.forEach(it -> it.checks.exports.begin());
      await("an export does not end", this::isAtRest);
      world.ledgers.forEach(it -> it.checks.exports.checkNoGap());
    }
  }

  /** Returns whether a call submits a task without a worker that no ledger has accepted yet. */
  private boolean isPending(Call call) {
    return call instanceof Call.Submit it
        && it.id().startsWith(Plan.ORPHAN)
        && world.model.find(it.id()).isEmpty();
  }

  /** Leaves out the clean-ups, because the loops would run through their wait of 30 s. */
  private boolean haveOthersEnded() {
    return world.model.open.stream()
        .allMatch(it -> Workload.outlastsOthers(it) || it.cleansUpAfter != null);
  }

  private boolean cancelLoopsAndRest() {
    workload.cancelLoops();
    return isAtRest();
  }

  private boolean isAtRest() {
    return isQuiet()
        && world.model.open.isEmpty()
        && world.keys.blockers().findAny().isEmpty()
        && world.callers.unanswered().findAny().isEmpty()
        && world.ledgers.stream().allMatch(SimulatedLedger::isIdle)
        && world.peers.stream().allMatch(SimulatedPeer::isIdle);
  }

  private boolean isQuiet() {
    return world.ledgers.stream().allMatch(it -> it.committedAt() + TICK_MILLIS < world.now());
  }

  private void forgetAll() {
    if (world.scenario.has(Feature.RETENTIONS)) {
      Stream.of(2_000L, 40_000L, 6_000_000L).forEach(this::checkRetentionsAfter);
    }
    // A key may be freed only now, which starts the time of its state.
    for (long millis : List.of(4 * Scenario.LONG_RETENTION, Specs.TTL_MILLIS)) {
      advance(millis);
      await("forgetting does not end", this::isAtRest);
    }
    for (SimulatedLedger ledger : world.ledgers) {
      NavigableMap<Key, Bytes> rows = ledger.compareReplicas();
      for (Table table :
          EnumSet.complementOf(
              EnumSet.of(
                  Table.COUNTERS,
                  Table.RETENTIONS,
                  Table.TEAMS,
                  Table.COMPAT_KINDS,
                  Table.DRAINS,
                  Table.KEY_STATES,
                  Table.LIMIT_OVERRIDES,
                  Table.EXACT_KINDS,
                  Table.KEY_SIZES,
                  Table.KEYS_BY_SIZE))) {
        assertEquals(Map.of(), rows.subMap(table.key(), table.key().end()), () -> table + " leaks");
      }
      Key states = Table.KEY_STATES.key();
      assertEquals(
          world.keys.countLastingStates(ledger),
          rows.subMap(states, states.end()).size(),
          "the states of keys");
    }
  }

  private void checkRetentionsAfter(long millis) {
    List<Long> steady = world.ledgers.stream().map(it -> it.checks.stamp.steady()).toList();
    advance(millis);
    await("forgetting does not end", this::isAtRest);
    world.ledgers.forEach(
        it -> it.checks.retentions.checkGone(steady.get(it.id.number()) + millis));
  }

  private void await(String otherwise, BooleanSupplier condition) {
    long end = world.now() + MAX_PHASE_MILLIS;
    while (!condition.getAsBoolean()) {
      assertTrue(
          world.now() < end,
          () ->
              "%s: the open tasks are %s, and the open calls %.500s"
                  .formatted(otherwise, askWhyTasksWait(), world.callers.unanswered().toList()));
      advance(isQuiet() ? QUIET_TICK_MILLIS : TICK_MILLIS);
    }
  }

  private List<String> askWhyTasksWait() {
    List<String> reasons = new ArrayList<>();
    for (ModelTask task : world.model.open) {
      world.callers.call(
          task.id,
          number -> new Call.Get(number, task.id, 0),
          answer ->
              reasons.add(
                  task
                      + ": "
                      + (answer instanceof Answer.Found it ? it.task().why().orElse("") : answer)));
    }
    advance(TICK_MILLIS);
    return reasons;
  }

  private void advance(long millis) {
    world.events.after(millis, this::tick);
    world.events.run(world.now() + millis, () -> false);
  }

  private void tick() {
    workload.tick();
    world.programs.tick();
    world.livePeers().forEach(SimulatedPeer::tick);
    WorkerLiveness present = faults.liveness();
    world.ledgers.forEach(ledger -> ledger.tick(present));
  }
}
