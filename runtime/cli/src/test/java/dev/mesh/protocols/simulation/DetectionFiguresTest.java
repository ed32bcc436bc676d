package dev.mesh.protocols.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.heartbeat.HeartbeatSettings;
import dev.mesh.protocols.simulation.DetectionSimulation.Setup;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks how fast crashes are detected. To run more seeds and larger meshes:
 *
 * <pre>
 * mvn -B -Plane2 -pl runtime/cli -am test -Dtest=DetectionFiguresTest -Dsurefire.failIfNoSpecifiedTests=false \
 *     -Dmesh.sim.seeds=200 -Dmesh.sim.peers=1000
 * </pre>
 */
@Tag("simulation")
@Tag("lane2")
class DetectionFiguresTest {
  private static final HeartbeatSettings DEFAULTS =
      new HeartbeatSettings(Duration.ofSeconds(3), Duration.ofSeconds(10));
  private static final int PEERS = Integer.getInteger("mesh.sim.peers", 100);

  private static DetectionFigures measure(int peers, double loss, double slow, long seed) {
    return DetectionFigures.measure(
        new Setup(peers, loss, slow, DEFAULTS),
        Duration.ofMinutes(2),
        Math.max(1, peers / 50),
        new SeededRandom(seed),
        message -> 100 + 67 * message.updates().size());
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "0.05, 0", "0, 0.05"})
  void findsCrashesInTimeWithoutFalseFailures(double loss, double slow) {
    Duration inTime = DEFAULTS.timeout().plus(DEFAULTS.interval().multipliedBy(2));
    Seeds.run(
        1,
        seed -> {
          DetectionFigures figures = measure(PEERS, loss, slow, seed);
          assertEquals(0, figures.falseFailures(), figures.toString());
          assertEquals(0, figures.unnoticed(), figures.toString());
          Duration longest = figures.delays().confirmed().orElseThrow().longest();
          assertTrue(longest.compareTo(inTime) <= 0, figures.toString());
          return figures.hashCode();
        });
  }

  @Test
  void allPeersLearnOfCrashesUnderHeavyLoss() {
    Seeds.run(
        1,
        seed -> {
          DetectionFigures figures = measure(PEERS, 0.2, 0, seed);
          assertEquals(0, figures.unnoticed(), figures.toString());
          return figures.hashCode();
        });
  }

  @Test
  void anIdlePeerSendsAtMostAPingAndAPongForEachObserverAndInterval() {
    double most = 2.0 * HeartbeatSettings.OBSERVERS / DEFAULTS.interval().toSeconds();
    double sent = measure(50, 0, 0, 1).traffic().messages();
    assertTrue(sent > most / 2 && sent <= most, sent + " messages a second");
  }

  @Test
  void theTrafficOfAPeerDoesNotGrowWithTheMesh() {
    DetectionFigures small = measure(50, 0, 0, 1);
    DetectionFigures large = measure(400, 0, 0, 1);
    assertTrue(large.traffic().bytes() < 1.1 * small.traffic().bytes(), small + " " + large);
    assertTrue(large.traffic().busiest() < 1.1 * small.traffic().busiest(), small + " " + large);
  }
}
