package dev.mesh.protocols.simulation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.heartbeat.FailureDetector.Effect;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import dev.mesh.protocols.heartbeat.HealthUpdate;
import dev.mesh.protocols.heartbeat.Heartbeat;
import dev.mesh.protocols.heartbeat.HeartbeatSettings;
import dev.mesh.protocols.heartbeat.Incarnation;
import dev.mesh.protocols.heartbeat.PeerObservation;
import dev.mesh.protocols.reputation.Reputation;
import dev.mesh.protocols.reputation.ReputationEvent;
import dev.mesh.protocols.reputation.ReputationSettings;
import dev.mesh.protocols.simulation.DetectionSimulation.Setup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how accusations change the reputation of the peers that make them. */
@Tag("simulation")
@Tag("lane2")
class ConductTest {
  private static final HeartbeatSettings FAST =
      new HeartbeatSettings(Duration.ofMillis(500), Duration.ofSeconds(2));
  private static final int MINUTES = 3;
  private static final double TOLERATED = 0.4;
  private static final double LOST = 0.45;

  private static final class Mesh {
    final DetectionSimulation simulation;
    final Map<PeerId, Reputation> reputations = new TreeMap<>();
    final Map<PeerId, Double> lowest = new TreeMap<>();
    final Set<PeerId> accusedFalsely = new TreeSet<>();

    Mesh(Setup setup, long seed) {
      simulation =
          new DetectionSimulation(setup, new SeededRandom(seed), message -> 1, this::declared);
      ReputationSettings settings = new ReputationSettings(600_000, 64);
      simulation.ids().forEach(id -> reputations.put(id, new Reputation(id, settings)));
    }

    private void declared(long now, PeerId at, Effect effect) {
      Reputation reporter = reputations.get(at);
      if (effect instanceof Effect.FalseAccusation it) {
        reporter.observe(millis(), it.by(), ReputationEvent.of(it), 1);
        accusedFalsely.add(it.by());
      } else if (effect instanceof Effect.PeerFailed it) {
        reporter.observe(millis(), it.peer(), ReputationEvent.CONFIRMED_FAILED, 1);
      }
    }

    private long millis() {
      return simulation.now() / 1_000_000;
    }

    void run(Runnable everyInterval) {
      for (long i = 0; i < Duration.ofMinutes(MINUTES).dividedBy(FAST.interval()); i++) {
        everyInterval.run();
        simulation.run(FAST.interval());
        simulation.ids().forEach(this::recordAnswers);
        shareOpinions();
        reputations.values().forEach(it -> it.scores(millis()).forEach(this::note));
      }
    }

    private void recordAnswers(PeerId at) {
      for (PeerObservation seen : simulation.detector(at).observations(simulation.now())) {
        boolean answers = seen.silent().filter(it -> it.compareTo(FAST.timeout()) < 0).isPresent();
        if (answers && seen.health() == Health.UP) {
          reputations.get(at).observe(millis(), seen.peer(), ReputationEvent.HEARTBEAT_ANSWERED, 1);
        }
      }
    }

    private void shareOpinions() {
      reputations.forEach((from, teller) -> {
        Map<PeerId, Double> opinions = teller.opinions(millis());
        reputations.values().forEach(listener -> listener.updateOpinions(from, opinions));
      });
    }

    private void note(PeerId subject, double score) {
      lowest.merge(subject, score, Math::min);
    }

    /** Returns the highest score that any other peer gives a peer now. */
    double highest(PeerId subject) {
      return reputations.entrySet().stream()
          .filter(entry -> !entry.getKey().equals(subject))
          .mapToDouble(entry -> entry.getValue().scores(millis()).getOrDefault(subject, 0.5))
          .max()
          .orElseThrow();
    }

    double lowest(PeerId subject) {
      return lowest.getOrDefault(subject, 0.5);
    }

    /** Lets {@code accuser} tell every peer that it suspects all others. */
    void accuseAll(PeerId accuser) {
      Map<PeerId, Incarnation> latest = incarnations();
      Incarnation own = latest.getOrDefault(accuser, Incarnation.first(1));
      latest.remove(accuser);
      List<HealthUpdate> accusations = new ArrayList<>();
      latest.forEach(
          (accused, is) -> accusations.add(new HealthUpdate(accused, is, Health.SUSPECT, accuser)));
      for (PeerId to : simulation.ids()) {
        for (int i = 0; i < accusations.size() && !to.equals(accuser); i += Heartbeat.MAX_UPDATES) {
          List<HealthUpdate> part =
              accusations.subList(i, Math.min(accusations.size(), i + Heartbeat.MAX_UPDATES));
          simulation.say(
              accuser, to, new Heartbeat.Ping(accuser, own, simulation.now(), part, List.of()));
        }
      }
    }

    /** Returns the latest known incarnation of each peer. */
    private Map<PeerId, Incarnation> incarnations() {
      Map<PeerId, Incarnation> latest = new TreeMap<>();
      for (PeerId at : simulation.ids()) {
        for (PeerObservation seen : simulation.detector(at).observations(simulation.now())) {
          latest.merge(seen.peer(), seen.incarnation(), (a, b) -> a.compareTo(b) > 0 ? a : b);
        }
      }
      return latest;
    }
  }

  /** A mesh of 30 peers takes a hundred times as long as one of 3. */
  private static int seeds(int peers) {
    return peers > 10 ? 1 : 3;
  }

  @ParameterizedTest
  @CsvSource({"3, 0.2, 0", "5, 0.2, 0", "30, 0.2, 0", "30, 0, 0.2"})
  void honestPeersKeepTheirReputationDespiteLossAndSlowness(int peers, double loss, double slow) {
    Seeds.run(
        seeds(peers),
        seed -> {
          Mesh mesh = new Mesh(new Setup(peers, loss, slow, FAST), seed);
          mesh.run(() -> {});
          for (PeerId honest : mesh.simulation.ids()) {
            assertTrue(mesh.lowest(honest) >= TOLERATED, () -> honest + " of " + mesh.lowest);
          }
          return mesh.lowest.hashCode();
        });
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5, 30})
  void aPeerWithOneDeafLinkKeepsItsReputation(int peers) {
    Seeds.run(
        seeds(peers),
        seed -> {
          Mesh mesh = new Mesh(new Setup(peers, 0, 0, FAST), seed);
          PeerId deaf = DetectionSimulation.peer(0);
          PeerId unheard = mesh.simulation.detector(deaf).health().keySet().iterator().next();
          mesh.simulation.cut((from, to) -> from.equals(unheard) && to.equals(deaf));
          mesh.run(() -> {});
          assertTrue(
              mesh.accusedFalsely.contains(deaf), "it accuses the peer that it does not hear");
          for (PeerId honest : Set.of(deaf, unheard)) {
            assertTrue(mesh.lowest(honest) >= TOLERATED, () -> honest + " of " + mesh.lowest);
          }
          return mesh.lowest.hashCode();
        });
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5, 10, 30})
  void aPeerThatAlwaysAccusesAllLosesItsReputation(int peers) {
    Seeds.run(
        seeds(peers),
        seed -> {
          Mesh mesh = new Mesh(new Setup(peers, 0.05, 0, FAST), seed);
          PeerId accuser = DetectionSimulation.peer(0);
          mesh.run(() -> mesh.accuseAll(accuser));
          double best = mesh.highest(accuser);
          assertTrue(best < LOST, () -> "a peer still gives it a score of " + best);
          for (PeerId honest : mesh.simulation.ids()) {
            assertTrue(
                honest.equals(accuser) || mesh.lowest(honest) >= TOLERATED,
                () -> honest + " of " + mesh.lowest);
          }
          return Double.hashCode(best);
        });
  }
}
