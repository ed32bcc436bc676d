package dev.mesh.protocols.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.overlay.OverlaySettings;
import dev.mesh.protocols.simulation.OverlaySimulation.Measured;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the overlay under loss, churn and the failure of many peers. {@link Seeds} says how to run
 * more seeds, and {@code mesh bench gossip} simulates large meshes.
 */
@Tag("simulation")
@Tag("lane2")
class OverlaySimulationTest {
  private static final OverlaySettings SETTINGS = OverlaySettings.DEFAULT;
  private static final List<Integer> LOSSES = List.of(0, 5, 20);

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 12})
  void peersOfASmallMeshHaveEnoughNeighbours(int count) {
    OverlaySimulation mesh = simulation(count, 1);
    mesh.join(count);
    mesh.rounds(30);
    Measured measured = mesh.measure();
    assertTrue(measured.isRepaired(), measured::toString);
    int least = Math.min(SETTINGS.wantedNeighbours(), count - 1);
    assertTrue(
        measured.degrees().subList(0, least).stream().allMatch(it -> it == 0), measured::toString);
  }

  @Test
  void repairsItselfAfterAThirdOfThePeersFailed() {
    Seeds.run(4, OverlaySimulationTest::aThirdFails);
  }

  private static long aThirdFails(long seed) {
    SeededRandom random = new SeededRandom(seed);
    int count = (int) random.between(30, 250);
    OverlaySimulation mesh = simulation(seed, 1 + random.below(4));
    mesh.setLossPercent(random.pick(LOSSES));
    mesh.join(count);
    assertTrue(mesh.roundsUntilRepaired(80) < 80, () -> "never settled: " + mesh.measure());
    mesh.rounds(SETTINGS.maxAge());
    mesh.kill(count / 3);
    Measured before = mesh.measure();
    assertTrue(before.largest() > 0.8, () -> "split by the failure: " + before);
    assertTrue(
        mesh.roundsUntilConnected(20) < 20, () -> "never connected again: " + mesh.measure());
    assertTrue(mesh.roundsUntilRepaired(120) < 120, () -> "never repaired: " + mesh.measure());
    return mesh.trace();
  }

  @Test
  void joinedPeersStayConnectedUnderChurn() {
    Seeds.run(2, OverlaySimulationTest::churn);
  }

  private static long churn(long seed) {
    SeededRandom random = new SeededRandom(seed);
    OverlaySimulation mesh = simulation(seed, 3);
    mesh.setLossPercent(random.pick(LOSSES));
    mesh.join(150);
    mesh.rounds(40);
    for (int round = 0; round < 100; round++) {
      mesh.join(1);
      mesh.kill(1);
      mesh.round();
      Measured measured = mesh.measure();
      assertTrue(measured.cutOff() <= 2, () -> "cut off under churn: " + measured);
    }
    assertTrue(mesh.roundsUntilRepaired(120) < 120, () -> "never repaired: " + mesh.measure());
    return mesh.trace();
  }

  @Test
  void halvesThatForgotEachOtherMeetAgainThroughTheSeeds() {
    Seeds.run(1, OverlaySimulationTest::heal);
  }

  private static long heal(long seed) {
    OverlaySimulation mesh = simulation(seed, 2);
    mesh.join(80);
    mesh.rounds(40);
    mesh.cut(index -> index % 2 == 0);
    mesh.rounds(2 * SETTINGS.maxAge());
    assertEquals(2, mesh.measure().components());
    mesh.heal();
    assertTrue(mesh.roundsUntilRepaired(100) < 100, () -> "never healed: " + mesh.measure());
    return mesh.trace();
  }

  @Test
  @Tag("long")
  void oneSeedGivesOneSetOfFigures() {
    OverlayFigures figures = figures();
    assertEquals(figures, figures());
    assertTrue(figures.massFailure().stillConnected() > 0.9, figures::toString);
    assertTrue(figures.connectedUnderChurn() > 0.9, figures::toString);
    assertTrue(figures.massFailure().roundsUntilConnected().orElseThrow() <= 20, figures::toString);
  }

  private static OverlayFigures figures() {
    OverlayFigures.Setup setup = new OverlayFigures.Setup(200, 3, 5, SETTINGS);
    return OverlayFigures.measure(setup, setup.settle(new SeededRandom(1), message -> 100));
  }

  private static OverlaySimulation simulation(long seed, int zones) {
    return new OverlaySimulation(new SeededRandom(seed), zones, SETTINGS, message -> 1);
  }
}
