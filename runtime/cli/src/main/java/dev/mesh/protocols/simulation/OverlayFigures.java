package dev.mesh.protocols.simulation;

import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.overlay.OverlayMessage;
import dev.mesh.protocols.overlay.OverlaySettings;
import java.util.OptionalInt;
import java.util.function.ToIntFunction;

/**
 * The measurements of a simulated overlay: while nothing happened, after a third of the peers
 * failed at once, and under churn.
 *
 * @param connectedUnderChurn the share of peers, in [0, 1], in the largest connected part of the
 *     mesh, in the worst round under churn. Churn replaces {@value #CHURN_PERCENT}% of the peers in
 *     each round. Peers in their first ten rounds count as connected
 */
public record OverlayFigures(
    Setup setup, Idle idle, MassFailure massFailure, double connectedUnderChurn) {

  /**
   * The overlay while nothing happens.
   *
   * @param messages the messages that a peer sends in a round
   * @param bytes the bytes that a peer sends in a round
   * @param cutPoints the number of peers whose loss would split the mesh
   * @param fewestNeighbours the smallest number of neighbours of any peer
   * @param mostNeighbours the largest number of neighbours of any peer
   */
  public record Idle(
      double messages, double bytes, int cutPoints, int fewestNeighbours, int mostNeighbours) {}

  /**
   * The overlay after a third of the peers have failed at once. Each {@code roundsUntil...} value
   * is empty if the simulation ended before the condition was met.
   *
   * @param stillConnected the share of the survivors, in [0, 1], that were in the largest connected
   *     part right after the failure
   * @param roundsUntilConnected the number of rounds until all survivors were connected
   * @param roundsUntilRepaired the number of rounds until every peer had its successor on the ring,
   *     an allowed number of neighbours, and a neighbour in another zone
   */
  public record MassFailure(
      double stillConnected, OptionalInt roundsUntilConnected, OptionalInt roundsUntilRepaired) {}

  /** The percentage of peers that are replaced in each round under churn. */
  public static final int CHURN_PERCENT = 1;

  private static final int FIRST_PEERS = 3;
  private static final int JOINING_AT_LEAST = 10;
  private static final int SETTLING_ROUNDS = 60;
  private static final int QUIET_ROUNDS = 10;
  private static final int CHURN_ROUNDS = 20;
  private static final int PATIENCE_ROUNDS = 60;

  /** The simulated mesh. */
  public record Setup(int peers, int zones, int lossPercent, OverlaySettings settings) {
    /**
     * Returns a mesh whose peers have joined and found their neighbours.
     *
     * @param bytesOf the size of a message on the wire
     */
    public OverlaySimulation settle(RandomSource random, ToIntFunction<OverlayMessage> bytesOf) {
      OverlaySimulation mesh = new OverlaySimulation(random, zones, settings, bytesOf);
      mesh.setLossPercent(lossPercent);
      grow(mesh, peers);
      mesh.rounds(SETTLING_ROUNDS);
      return mesh;
    }
  }

  /**
   * Runs the scenario and returns the measurements.
   *
   * @param mesh from {@link Setup#settle}
   */
  public static OverlayFigures measure(Setup setup, OverlaySimulation mesh) {
    mesh.measureTraffic();
    mesh.rounds(QUIET_ROUNDS);
    OverlaySimulation.Measured measured = mesh.measure();
    Idle idle =
        new Idle(
            mesh.messagesPerTurn(),
            mesh.bytesPerTurn(),
            measured.cutPoints(),
            firstNonZero(measured),
            measured.degrees().size() - 1);
    double underChurn = churn(mesh);
    mesh.rounds(SETTLING_ROUNDS);
    mesh.kill(setup.peers() / 3);
    double stillConnected = mesh.measure().largest();
    int connected = mesh.roundsUntilConnected(PATIENCE_ROUNDS);
    int repaired = connected + mesh.roundsUntilRepaired(PATIENCE_ROUNDS);
    return new OverlayFigures(
        setup,
        idle,
        new MassFailure(
            stillConnected,
            within(connected, PATIENCE_ROUNDS),
            within(repaired, connected + PATIENCE_ROUNDS)),
        underChurn);
  }

  /** Adds peers, so that the mesh grows by a quarter in each round. */
  private static void grow(OverlaySimulation mesh, int peers) {
    mesh.join(Math.min(FIRST_PEERS, peers));
    while (mesh.size() < peers) {
      mesh.join(Math.min(peers - mesh.size(), Math.max(JOINING_AT_LEAST, mesh.size() / 4)));
      mesh.round();
    }
  }

  /** Replaces peers in each round and returns the smallest share of connected peers. */
  private static double churn(OverlaySimulation mesh) {
    int replaced = Math.max(1, mesh.size() * CHURN_PERCENT / 100);
    double least = 1;
    for (int round = 0; round < CHURN_ROUNDS; round++) {
      mesh.kill(replaced);
      mesh.join(replaced);
      mesh.round();
      OverlaySimulation.Measured measured = mesh.measure();
      least = Math.min(least, 1 - (double) measured.cutOff() / measured.peers());
    }
    return least;
  }

  private static int firstNonZero(OverlaySimulation.Measured measured) {
    int degree = 0;
    while (measured.degrees().get(degree) == 0) {
      degree++;
    }
    return degree;
  }

  private static OptionalInt within(int rounds, int limit) {
    return rounds < limit ? OptionalInt.of(rounds) : OptionalInt.empty();
  }
}
