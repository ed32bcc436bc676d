package dev.mesh.protocols.clock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.clock.MeshTime.Basis;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClockAgreementTest {
  private static final long HOUR = 3_600_000;
  private static final Duration INTERVAL = Duration.ofSeconds(3);

  private final List<Node> nodes = new ArrayList<>();
  private long trueMillis = 1_800_000_000_000L;
  private int messages;

  private final class Node {
    final PeerId id = new PeerId("p" + nodes.size());
    final long bootMillis = trueMillis + (nodes.size() - 1) * HOUR;
    ClockAgreement core = new ClockAgreement(id, INTERVAL);
    long aheadMillis;
    boolean isDown;

    OwnClocks now() {
      return new OwnClocks(trueMillis - bootMillis, trueMillis + aheadMillis);
    }

    /** Returns by how much mesh time is ahead of the true time. */
    long error() {
      return core.time().millisAt(now().monotonicMillis(), now().wallMillis()) - trueMillis;
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {HOUR, -HOUR})
  void aMeshOfOneFollowsItsClockAtOnce(long jump) {
    Node lone = start(0).get(0);
    assertTrue(lone.core.time().isSettled());
    lone.aheadMillis = jump;
    assertEquals(jump, lone.error());
    run(10);
    lone.aheadMillis = 0;
    assertEquals(0, lone.error());
  }

  @ParameterizedTest
  @ValueSource(longs = {HOUR, -HOUR, 2_100})
  void aJumpMovesNothingAndEveryPeerNamesTheClock(long jump) {
    Node wrong = start(0, 0, 0).get(0);
    wrong.aheadMillis = jump;
    assertEquals(0, wrong.error(), "before the next tick");
    run(4);
    for (Node node : nodes) {
      assertEquals(0, node.error());
      assertEquals(Map.of(wrong.id, jump), node.core.time().wrongClocks());
    }
    wrong.aheadMillis = 0;
    run(4);
    nodes.forEach(node -> assertEquals(Map.of(), node.core.time().wrongClocks()));
  }

  @Test
  void withoutAnyMajoritySoFarTheEarliestClockWins() {
    for (Node node : start(HOUR, 0)) {
      assertEquals(0, node.error());
      assertEquals(Basis.NO_MAJORITY, node.core.time().basis());
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {HOUR, -HOUR})
  void theLastMajorityBreaksATie(long jump) {
    start(0, 0, 0).get(2).isDown = true;
    run(60);
    nodes.get(0).aheadMillis = jump;
    run(60);
    assertEquals(List.of(0L, 0L), List.of(nodes.get(0).error(), nodes.get(1).error()));
  }

  @Test
  void aPeerThatRestartsWithAWrongClockLearnsTheLastMajorityFromAnother() {
    start(0, 0, 0).get(2).isDown = true;
    Node restarted = nodes.get(0);
    restarted.aheadMillis = -HOUR;
    restarted.core = new ClockAgreement(restarted.id, INTERVAL);
    start();
    assertEquals(0, restarted.error());
    assertEquals(
        new Finding(
            "the clock of p0 is 3600.0 s behind the mesh's time",
            "no majority of the clocks agrees, so check all of them; set them right, for example with NTP"),
        restarted.core.time().warnings().get(restarted.id));
  }

  @Test
  void followsAMajorityWhoseClocksWereSetRight() {
    start(HOUR, HOUR, HOUR);
    nodes.get(0).aheadMillis = 0;
    nodes.get(1).aheadMillis = 0;
    run(4);
    nodes.forEach(node -> assertEquals(0, node.error()));
  }

  @Test
  void settlesOnlyOnTimelyAnswersOfAMajority() {
    Node self = new Node();
    PeerId other = new PeerId("other");
    self.core.updatePeers(Set.of(self.id, other, new PeerId("third")), self.now());
    long now = self.now().monotonicMillis();
    self.core.onMessage(
        new ClockMessage.Reading(other, now - 5_000, trueMillis, Optional.empty()), self.now());
    self.core.onMessage(
        new ClockMessage.Reading(new PeerId("x"), now, trueMillis, Optional.empty()), self.now());
    assertFalse(self.core.time().isSettled());
    self.core.onMessage(
        new ClockMessage.Reading(other, now - 1_500, trueMillis - 1_400, Optional.empty()),
        self.now());
    assertEquals(Basis.MAJORITY, self.core.time().basis());
    assertEquals(0, self.error(), "a slow answer does not move a right clock");
  }

  @Test
  void aMinorityThatJumpsBothWaysNeverMovesALargeMesh() {
    start(new long[31]);
    messages = 0;
    Random random = new Random(1);
    for (int interval = 0; interval < 40; interval++) {
      nodes.get(random.nextInt(15)).aheadMillis = (random.nextInt(5) - 2) * HOUR;
      run(3);
      nodes.forEach(node -> assertEquals(0, node.error()));
    }
    assertTrue(messages <= 40 * 2 * (31 * 9 + 30), "nine probes for each peer and interval");
  }

  private List<Node> start(long... aheadMillis) {
    for (long ahead : aheadMillis) {
      Node node = new Node();
      node.aheadMillis = ahead;
      nodes.add(node);
    }
    Set<PeerId> registry = nodes.stream().map(it -> it.id).collect(Collectors.toSet());
    nodes.forEach(node -> deliver(node.core.updatePeers(registry, node.now())));
    return nodes;
  }

  private void run(int seconds) {
    for (int second = 0; second < seconds; second++) {
      trueMillis += 1_000;
      nodes.stream().filter(it -> !it.isDown).forEach(it -> deliver(it.core.onTick(it.now())));
    }
  }

  private void deliver(List<ClockAgreement.Send> sends) {
    for (ClockAgreement.Send send : sends) {
      messages++;
      Node to = nodes.get(Integer.parseInt(send.to().value().substring(1)));
      if (!to.isDown) {
        deliver(to.core.onMessage(send.message(), to.now()));
      }
    }
  }
}
