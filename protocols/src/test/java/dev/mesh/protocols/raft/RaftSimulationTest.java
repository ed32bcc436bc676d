package dev.mesh.protocols.raft;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.simulation.Seeds;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks Raft under message loss, delay, duplication, reordering, partitions, crashes, changes of
 * membership and clock drift ({@link Scenario.Theme}). A run of 50,000 seeds takes about ten
 * minutes:
 *
 * <pre>
 * mvn -B -pl protocols test -Dtest=RaftSimulationTest -Dmesh.sim.seeds=50000
 * </pre>
 */
class RaftSimulationTest {
  private static final int USUAL_SEEDS = 40;
  private static final int MANY_SEEDS = 500;

  /**
   * Seeds that detect bugs which most other seeds miss. Each seed fails if the rule in its comment
   * is broken. After a change to the simulation, other seeds may be needed.
   */
  private static final List<Long> RARE =
      List.of(
          144L, // a lease is shorter than the minimum election timeout
          179L, // a leader that transfers its leadership has no lease
          383L, // a vote is on disk before it is sent
          420L, // a lease begins when the heartbeat round is sent, not when it is answered
          472L, // a leader counts copies of entries of its own term only
          713L, // a replica that hears from its leader ignores candidates
          1132L // a snapshot does not replace later entries
          );

  /**
   * Events that must each happen for at least one seed; otherwise the simulation tests too little.
   */
  private static final List<String> REQUIRED_EVENTS =
      List.of(
          "acknowledged",
          "reads",
          "snapshots",
          "changes",
          "transfers",
          "sessions expired",
          "full logs",
          "kept segments",
          "erasures");

  private final Map<String, Integer> counts = new TreeMap<>();

  @Test
  void staysSafeAndRecoversUnderFaults() {
    Seeds.run(RARE, this::simulate);
    Seeds.run(USUAL_SEEDS, this::simulate);
  }

  @Test
  @Tag("lane2")
  void drawsEveryEvent() {
    Seeds.run(MANY_SEEDS, this::simulate);
    System.out.println("raft: " + counts);
    if (Long.getLong("mesh.sim.seed") == null) {
      for (String happening : REQUIRED_EVENTS) {
        assertTrue(counts.getOrDefault(happening, 0) > 0, "no " + happening);
      }
    }
  }

  private long simulate(long seed) {
    RaftSimulation simulation = new RaftSimulation(seed);
    long trace = simulation.run();
    simulation.oracle().counts().forEach((what, count) -> counts.merge(what, count, Integer::sum));
    return trace;
  }
}
