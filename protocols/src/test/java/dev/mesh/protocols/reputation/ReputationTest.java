package dev.mesh.protocols.reputation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.simulation.Seeds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class ReputationTest {
  private static final long HALF_LIFE = 600_000;
  private static final ReputationSettings SETTINGS = new ReputationSettings(HALF_LIFE, 3);
  private static final PeerId SELF = new PeerId("self");
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");
  private static final double EXACT = 1e-9;

  private final Reputation reputation = new Reputation(SELF, SETTINGS);

  @Test
  void anUnknownPeerHasNoScore() {
    assertEquals(Map.of(), reputation.scores(0));
    assertEquals(Map.of(), reputation.opinions(0));
  }

  @Test
  void goodEventsRaiseAScoreAndBadOnesLowerIt() {
    saw(A, ReputationEvent.TASK_DONE, 16);
    assertEquals(17.0 / 18, score(A), EXACT);
    saw(A, ReputationEvent.TASK_FAILED, 16);
    assertEquals(1.0 / 18, score(A), EXACT, "recent events replace old ones");
    saw(B, ReputationEvent.TASK_LOST, 1);
    assertEquals(1.0 / 4, score(B), EXACT);
  }

  @Test
  void manyHeartbeatsDoNotOutweighFailedTasks() {
    saw(A, ReputationEvent.TASK_FAILED, 16);
    saw(A, ReputationEvent.HEARTBEAT_ANSWERED, 100_000);
    assertTrue(score(A) < 0.36, () -> "it answers but fails its tasks: " + score(A));
    saw(B, ReputationEvent.TASK_DONE, 1_000_000);
    saw(B, ReputationEvent.CONFIRMED_FAILED, 1);
    assertTrue(
        score(B) > 0.6 && score(B) < 0.8, () -> "it works well and has failed once: " + score(B));
  }

  @Test
  void scoresFadeToNeutral() {
    saw(A, ReputationEvent.TASK_FAILED, 16);
    double before = score(A);
    double after = reputation.scores(5 * HALF_LIFE).get(A);
    assertTrue(after > before && after < 0.5, () -> before + " became " + after);
    assertEquals(Map.of(), reputation.scores(30 * HALF_LIFE), "old events are forgotten");
  }

  @Test
  void sharesOnlyItsOwnExperience() {
    for (int i = 0; i < 5; i++) {
      reputation.observe(i, new PeerId("p" + i), ReputationEvent.TASK_DONE, 1);
    }
    reputation.updateOpinions(A, Map.of(B, 1.0));
    assertEquals(
        Map.of(new PeerId("p2"), 0.67, new PeerId("p3"), 0.67, new PeerId("p4"), 0.67),
        reputation.opinions(5));
  }

  @Test
  void ignoresInvalidScores() {
    reputation.updateOpinions(
        A, Map.of(B, 1.5, new PeerId("c"), -0.1, new PeerId("d"), Double.NaN));
    assertEquals(Map.of(), reputation.scores(0));
  }

  @Test
  void dropsTheOpinionsOfPeersThatAreGone() {
    reputation.updateOpinions(A, Map.of(B, 1.0));
    reputation.retainReporters(List.of());
    assertEquals(Map.of(), reputation.scores(0));
  }

  @Test
  void boundsThePeersAndOpinionsThatItHolds() {
    for (int i = 0; i < 2 * Reputation.MAX_SUBJECTS; i++) {
      reputation.observe(i, new PeerId("p" + i), ReputationEvent.TASK_DONE, 1);
    }
    Map<PeerId, Double> scores = reputation.scores(2 * Reputation.MAX_SUBJECTS);
    assertEquals(Reputation.MAX_SUBJECTS, scores.size());
    assertFalse(
        scores.containsKey(new PeerId("p0")), "the least recently observed peer is dropped");
    Map<PeerId, Double> many = new HashMap<>();
    for (int i = 0; i < 500; i++) {
      many.put(new PeerId("q" + i), 0.1);
    }
    reputation.updateOpinions(A, many);
    assertEquals(
        Reputation.MAX_SUBJECTS + Reputation.MAX_OPINIONS,
        reputation.scores(2 * Reputation.MAX_SUBJECTS).size());
  }

  /** A peer's opinions of itself and of others do not change its own reputation. */
  @Test
  void aPeerCannotRaiseItsOwnScore() {
    Seeds.run(300, ReputationTest::ratesItselfHighly);
  }

  private static long ratesItselfHighly(long seed) {
    SeededRandom random = new SeededRandom(seed);
    List<PeerId> peers = peers(2 + random.below(8));
    Reputation one = random(peers, random);
    PeerId subject = random.pick(peers);
    Double before = one.scores(1).get(subject);
    Map<PeerId, Double> opinions = new HashMap<>();
    peers.forEach(peer -> opinions.put(peer, random.unit()));
    opinions.put(subject, 1.0);
    one.updateOpinions(subject, opinions);
    Double after = one.scores(1).get(subject);
    assertEquals(before, after, () -> subject + " has changed its own score");
    return Objects.hash(before, opinions);
  }

  /**
   * While the liars have less than half of the weight, the score stays within the honest opinions.
   */
  @Test
  void aMinorityOfLiarsCannotMoveAScore() {
    Seeds.run(300, ReputationTest::liars);
  }

  private static long liars(long seed) {
    SeededRandom random = new SeededRandom(seed);
    int honest = 2 + random.below(10);
    int lying = random.below(honest);
    Reputation one = new Reputation(SELF, SETTINGS);
    double low = 1;
    double high = 0;
    for (int i = 0; i < honest; i++) {
      double opinion = random.unit();
      low = Math.min(low, opinion);
      high = Math.max(high, opinion);
      one.updateOpinions(new PeerId("honest" + i), Map.of(A, opinion));
    }
    double lie = random.below(2);
    for (int i = 0; i < lying; i++) {
      one.updateOpinions(new PeerId("liar" + i), Map.of(A, lie));
    }
    double score = one.scores(0).get(A);
    assertTrue(score >= Math.min(low, 0.5) - EXACT && score <= Math.max(high, 0.5) + EXACT);
    return Double.hashCode(score);
  }

  /**
   * A single reporter changes a score only a little, and even less if this peer has observations of
   * its own.
   */
  @Test
  void oneReporterHasABoundedInfluence() {
    reputation.updateOpinions(A, Map.of(B, 0.0));
    assertTrue(score(B) >= 0.4 - EXACT, () -> "one reporter changed it to " + score(B));
    saw(B, ReputationEvent.TASK_DONE, 16);
    double withLie = score(B);
    reputation.retainReporters(List.of());
    assertTrue(score(B) - withLie < 0.03, () -> withLie + " instead of " + score(B));
  }

  @Test
  void weightsAnOpinionByTheScoreOfTheReporter() {
    PeerId c = new PeerId("c");
    saw(A, ReputationEvent.TASK_DONE, 16);
    saw(c, ReputationEvent.TASK_FAILED, 16);
    reputation.updateOpinions(A, Map.of(B, 0.9));
    reputation.updateOpinions(c, Map.of(B, 0.1));
    assertTrue(score(B) > 0.6, () -> "the trusted reporter counts more: " + score(B));
  }

  @Test
  void refusesInvalidSettings() {
    assertThrows(IllegalArgumentException.class, () -> new ReputationSettings(0, 3));
    assertThrows(IllegalArgumentException.class, () -> new ReputationSettings(1, 0));
    assertThrows(
        IllegalArgumentException.class,
        () -> new ReputationSettings(1, Reputation.MAX_OPINIONS + 1));
  }

  private static Reputation random(List<PeerId> peers, SeededRandom random) {
    Reputation one = new Reputation(SELF, SETTINGS);
    List<ReputationEvent> outcomes = new ArrayList<>(List.of(ReputationEvent.values()));
    for (PeerId peer : peers) {
      one.observe(0, peer, random.pick(outcomes), random.below(20));
      Map<PeerId, Double> opinions = new HashMap<>();
      peers.forEach(about -> opinions.put(about, random.unit()));
      one.updateOpinions(peer, opinions);
    }
    return one;
  }

  private static List<PeerId> peers(int count) {
    List<PeerId> peers = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      peers.add(new PeerId("p" + i));
    }
    return peers;
  }

  private void saw(PeerId subject, ReputationEvent outcome, int times) {
    reputation.observe(0, subject, outcome, times);
  }

  private double score(PeerId subject) {
    return reputation.scores(0).get(subject);
  }
}
