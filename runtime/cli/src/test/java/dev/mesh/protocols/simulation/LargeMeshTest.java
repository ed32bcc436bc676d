package dev.mesh.protocols.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.heartbeat.FailureDetector.Effect;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import dev.mesh.protocols.heartbeat.HeartbeatSettings;
import dev.mesh.protocols.simulation.DetectionSimulation.Setup;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests failure detection in meshes where a few observers watch each peer. */
@Tag("simulation")
@Tag("lane2")
class LargeMeshTest {
  private static final HeartbeatSettings FAST =
      new HeartbeatSettings(Duration.ofMillis(500), Duration.ofSeconds(2));
  private static final int PEERS = 100;
  private static final int SEEDS = 1;

  private final Set<PeerId> declaredFailed = new TreeSet<>();

  private DetectionSimulation mesh(double loss, SeededRandom random) {
    declaredFailed.clear();
    DetectionSimulation mesh =
        new DetectionSimulation(
            new Setup(PEERS, loss, 0, FAST), random, message -> 1, this::declared);
    mesh.run(Duration.ofSeconds(3));
    return mesh;
  }

  private void declared(long now, PeerId at, Effect effect) {
    if (effect instanceof Effect.PeerFailed failed) {
      declaredFailed.add(failed.peer());
    }
  }

  private static void assertAllHold(DetectionSimulation mesh, Set<PeerId> failed) {
    for (PeerId at : mesh.ids()) {
      mesh.detector(at).checkInvariants();
      for (PeerId of : mesh.ids()) {
        if (!failed.contains(at) && !at.equals(of)) {
          Health health = mesh.detector(at).health().getOrDefault(of, Health.UP);
          assertEquals(
              failed.contains(of) ? Health.FAILED : Health.UP, health, at + " holds of " + of);
        }
      }
    }
  }

  @Test
  void allSurvivorsLearnThatAThirdHasCrashed() {
    Seeds.run(
        SEEDS,
        seed -> {
          SeededRandom random = new SeededRandom(seed);
          DetectionSimulation mesh = mesh(0.05, random);
          Set<PeerId> crashed = new TreeSet<>(random.sample(mesh.ids(), PEERS / 3));
          crashed.forEach(mesh::crash);
          mesh.run(Duration.ofSeconds(20));
          assertEquals(crashed, declaredFailed);
          assertAllHold(mesh, crashed);
          return mesh.messages();
        });
  }

  @Test
  void allPeersAreUpAgainAfterAPartition() {
    Seeds.run(
        SEEDS,
        seed -> {
          SeededRandom random = new SeededRandom(seed);
          DetectionSimulation mesh = mesh(0.05, random);
          List<PeerId> side = random.sample(mesh.ids(), PEERS / 4);
          Set<PeerId> minority = new TreeSet<>(side);
          mesh.cut((from, to) -> minority.contains(from) != minority.contains(to));
          mesh.run(Duration.ofSeconds(30));
          mesh.cut((from, to) -> false);
          mesh.run(Duration.ofSeconds(30));
          assertAllHold(mesh, Set.of());
          return mesh.messages();
        });
  }
}
