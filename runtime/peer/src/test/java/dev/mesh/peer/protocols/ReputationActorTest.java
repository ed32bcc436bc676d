package dev.mesh.peer.protocols;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.peer.state.HealthReport;
import dev.mesh.peer.state.PeerState;
import dev.mesh.peer.state.PeerUpdate.FactsChanged;
import dev.mesh.peer.state.PeerUpdate.HealthChanged;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.gossip.HashTree;
import dev.mesh.protocols.gossip.Load;
import dev.mesh.protocols.gossip.PeerFacts;
import dev.mesh.protocols.gossip.Version;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import dev.mesh.protocols.heartbeat.Incarnation;
import dev.mesh.protocols.heartbeat.PeerObservation;
import dev.mesh.protocols.reputation.ReputationEvent;
import dev.mesh.protocols.reputation.ReputationRecorder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ReputationActorTest {
  private static final PeerId SELF = new PeerId("self");
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");
  private static final Config CONFIG =
      ConfigFactory.parseString("mesh.heartbeat { interval = 50ms, timeout = 10s }")
          .withFallback(ConfigFactory.load());

  private final ActorTestKit kit = ActorTestKit.create();
  private final PeerContext peer =
      TestPeer.context(CONFIG, SELF, 1, new PeerRefs(kit.system()), "host:1");
  private final PeerState state = peer.state();
  private final ReputationRecorder recorder =
      ReputationActor.recorder(kit.spawn(ReputationActor.create(peer)));

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void turnsObservationsIntoReputationsAndOpinions() {
    assertEquals(Map.of(), state.reputations());
    recorder.record(A, ReputationEvent.TASK_DONE, 16);
    recorder.record(B, ReputationEvent.TASK_FAILED, 16);
    recorder.record(SELF, ReputationEvent.TASK_DONE, 16);
    await().until(() -> state.reputations().keySet().equals(Set.of(A, B)));
    assertEquals(Map.of(A, 0.94, B, 0.06), state.opinions());
    assertTrue(state.reputations().get(A) > 0.9 && state.reputations().get(B) < 0.1);
  }

  @Test
  void creditsAnsweredHeartbeatsOfPeersThatItObserves() {
    publish(
        new HealthReport(
            Map.of(A, Health.UP, B, Health.UP),
            List.of(
                observation(A, Optional.of(Duration.ofMillis(10))),
                observation(B, Optional.empty())),
            Set.of(),
            Map.of(),
            Map.of(),
            Set.of(),
            true));
    await().until(() -> state.reputations().getOrDefault(A, 0.0) > 0.8);
    assertFalse(state.reputations().containsKey(B), "other peers observe it");
  }

  @Test
  void countsOpinionsOfOthersExceptAboutThemselves() {
    peer.updates()
        .publish(
            new FactsChanged(
                HashTree.<PeerFacts>empty()
                    .with(facts(A, Map.of(A, 1.0, B, 0.0)))
                    .with(facts(B, Map.of(SELF, 1.0)))));
    await().until(() -> state.reputations().keySet().equals(Set.of(B, SELF)));
    assertTrue(state.reputations().get(B) < 0.5 && state.reputations().get(SELF) > 0.5);
    assertEquals(Map.of(), state.opinions(), "does not pass on the opinions of others");
    peer.updates().publish(new FactsChanged(HashTree.empty()));
    await().until(() -> state.reputations().isEmpty());
  }

  private void publish(HealthReport report) {
    peer.updates().publish(new HealthChanged(report));
  }

  private static PeerObservation observation(PeerId peer, Optional<Duration> silent) {
    return new PeerObservation(
        peer, Incarnation.first(1), Health.UP, peer, silent, Set.of(), Optional.empty());
  }

  private static PeerFacts facts(PeerId peer, Map<PeerId, Double> opinions) {
    return new PeerFacts(
        peer,
        new Version(1, 1),
        "host:1",
        "zone",
        Set.of(),
        new Load(0, 0, 1, OptionalDouble.empty(), 0),
        List.of(),
        opinions);
  }
}
