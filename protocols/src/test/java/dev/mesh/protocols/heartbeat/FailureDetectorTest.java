package dev.mesh.protocols.heartbeat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.heartbeat.FailureDetector.Effect;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import dev.mesh.protocols.heartbeat.FailureDetector.Input;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Tests pings, suspicion and confirmation. {@link RefutationTest} covers accusations and
 * refutations.
 */
class FailureDetectorTest extends DetectorFixture {
  @Test
  void suspectsNobodyWhileAllAnswer() {
    mesh(5);
    run(20);
    assertEquals(List.of(), declared);
    assertEquals(Set.of(), core.unheard().get(peer(0)));
    assertEquals(0, core.localHealth());
  }

  @Test
  void hearsAPeerThatAnswersOnlyProbesForALimitedTime() {
    mesh(5);
    answering.remove(peer(4));
    answersProbes = by -> true;
    run(5);
    assertEquals(Set.of(), core.unheard().get(peer(0)));
    assertEquals(Health.UP, healthOf(4));
    run(3);
    assertEquals(Set.of(peer(4)), core.unheard().get(peer(0)));
    assertEquals(Health.SUSPECT, healthOf(4));
  }

  @Test
  void waitsLongerForASlowPeerThatAnswersProbes() {
    answersProbes = by -> true;
    silenceAfterASlowAnswer();
    run(29);
    assertEquals(Set.of(), core.unheard().get(peer(0)));
    assertEquals(List.of(), reconnects);
    run(5);
    assertEquals(Health.SUSPECT, healthOf(4));
    assertEquals(1, reconnects.size());
  }

  @Test
  void waitsNoLongerForASlowPeerThatHasCrashed() {
    silenceAfterASlowAnswer();
    run(3);
    assertEquals(Health.SUSPECT, healthOf(4));
    run(4);
    assertEquals(1, reconnects.size());
  }

  private void silenceAfterASlowAnswer() {
    mesh(5);
    run(3);
    answering.remove(peer(4));
    receive(new Heartbeat.Pong(peer(4), FIRST, nowNanos - 2 * SECOND, List.of(), List.of()));
  }

  @Test
  void replacesTheConnectionsToASilentPeerEverMoreRarely() {
    mesh(3);
    answering.remove(peer(2));
    run(40);
    assertEquals(List.of("p02 at 6 s", "p02 at 16 s", "p02 at 36 s"), reconnects);
    reconnects.clear();
    answering.put(peer(2), FIRST);
    run(60);
    assertEquals(List.of(), reconnects);
    answering.remove(peer(2));
    run(8);
    assertEquals(1, reconnects.size());
  }

  @Test
  void declaresASuspectFailedWhenAMajorityFindsItSilent() {
    mesh(5);
    answering.remove(peer(4));
    findsSilent = by -> by.compareTo(peer(2)) <= 0;
    run(4);
    assertEquals(
        List.of(
            new Effect.PeerSuspected(peer(4), FIRST, peer(0)),
            new Effect.PeerFailed(peer(4), FIRST, peer(0), Set.of(peer(0), peer(1), peer(2)))),
        declared);
  }

  @Test
  void onlySuspectsAPeerThatAMajorityStillHears() {
    mesh(5);
    answering.remove(peer(4));
    findsSilent = by -> by.equals(peer(1));
    run(20);
    assertEquals(List.of(new Effect.PeerSuspected(peer(4), FIRST, peer(0))), declared);
    PeerObservation seen =
        core.observations(nowNanos).stream()
            .filter(it -> it.peer().equals(peer(4)))
            .findFirst()
            .get();
    assertEquals(Set.of(peer(0), peer(1)), seen.confirmedBy());
    assertTrue(seen.silent().orElseThrow().compareTo(Duration.ofSeconds(19)) > 0, seen.toString());
  }

  @Test
  void ignoresConfirmationsOfAnotherIncarnation() {
    mesh(4);
    answering.remove(peer(2));
    run(4);
    receive(new Heartbeat.Confirmation(peer(3), FIRST, peer(2), FIRST, true));
    receive(new Heartbeat.Confirmation(peer(1), FIRST, peer(2), REFUTED, true));
    assertEquals(Health.SUSPECT, healthOf(2), "a confirmation of another incarnation");
    receive(new Heartbeat.Confirmation(peer(1), FIRST, peer(2), FIRST, true));
    assertEquals(Health.FAILED, healthOf(2));
  }

  @Test
  void declaresNobodyFailedAndDistrustsItselfWhenCutOff() {
    mesh(5);
    answering.clear();
    run(60);
    assertEquals(4, declared.size());
    assertTrue(declared.stream().allMatch(Effect.PeerSuspected.class::isInstance));
    assertEquals(8, core.localHealth());
  }

  @Test
  void aPeerThatObservesNobodyIsInTouchAgainAfterAPause() {
    mesh(1);
    run(2);
    nowNanos += 60 * SECOND;
    run(1);
    assertTrue(core.isInTouch(nowNanos));
  }

  @Test
  void accusesNobodyAfterItsOwnPause() {
    mesh(3);
    answering.clear();
    nowNanos += 60 * SECOND;
    List<Effect> asked =
        core.handle(
            new Input.Received(
                nowNanos, new Heartbeat.AskConfirmation(peer(1), FIRST, peer(2), FIRST)));
    assertEquals(
        List.of(
            new Effect.Send(
                peer(1), new Heartbeat.Confirmation(peer(0), FIRST, peer(2), FIRST, false))),
        asked);
    run(2);
    assertEquals(List.of(), declared);
  }

  @Test
  void isOutOfTouchAfterAPauseUntilAMajorityAnswersNewPings() {
    mesh(5);
    assertTrue(core.isInTouch(nowNanos));
    answering.clear();
    long before = nowNanos;
    nowNanos += 60 * SECOND;
    run(1);
    assertFalse(core.isInTouch(nowNanos));
    for (int other = 1; other < 5; other++) { // sent during the pause
      receive(new Heartbeat.Ping(peer(other), FIRST, before, List.of(), List.of()));
      receive(new Heartbeat.Pong(peer(other), FIRST, before, List.of(), List.of()));
    }
    assertFalse(core.isInTouch(nowNanos));
    answering.put(peer(1), FIRST);
    run(1);
    assertFalse(core.isInTouch(nowNanos));
    answering.put(peer(2), FIRST);
    run(1);
    assertTrue(core.isInTouch(nowNanos));
  }

  @Test
  void stillHearsHealthyPeersWhileItDistrustsItself() {
    mesh(5);
    for (int accusation = 0; accusation < 8; accusation++) {
      receiveUpdate(peer(0), new Incarnation(1, accusation), Health.SUSPECT);
    }
    assertEquals(8, core.localHealth());
    for (int second = 0; second < 20; second++) {
      run(1);
      assertEquals(Set.of(), core.unheard().get(peer(0)));
    }
  }

  @Test
  void waitsLongerWhileItDistrustsItself() {
    mesh(3);
    receiveUpdate(peer(0), FIRST, Health.SUSPECT); // raises the score of its local health
    answering.clear();
    declared.clear();
    run(4);
    assertEquals(List.of(), declared);
    assertEquals(Set.of(peer(1), peer(2)), core.unheard().get(peer(0)));
    run(40);
    assertEquals(2, declared.size());
  }

  @Test
  void forgetsAPeerThatHasLeftTheMesh() {
    mesh(3);
    answering.remove(peer(2));
    take(new Input.PeersChanged(nowNanos, ObserverRings.of(List.of(peer(0), peer(1)), 9)));
    run(10);
    assertEquals(List.of(), declared);
    assertEquals(Map.of(peer(1), Health.UP), core.health());
  }

  @Test
  void answersNoQuestionsAboutPeersThatItDoesNotObserve() {
    mesh(2);
    assertEquals(
        List.of(),
        core.handle(
            new Input.Received(
                nowNanos, new Heartbeat.AskConfirmation(peer(1), FIRST, peer(7), FIRST))));
  }

  @Test
  void measuresTheTimeToAnAnswerAsLatency() {
    mesh(2);
    answering.clear();
    for (int i = 0; i < 100; i++) {
      receive(new Heartbeat.Pong(peer(1), FIRST, nowNanos - 2_000_000, List.of(), List.of()));
    }
    Optional<Duration> latency = core.observations(nowNanos).get(0).latency();
    assertEquals(2.0, latency.orElseThrow().toNanos() / 1e6, 0.01);
  }

  @Test
  void knowsNoLatencyBeforeTheFirstAnswer() {
    take(new Input.PeersChanged(nowNanos, ObserverRings.of(List.of(peer(0), peer(1)), 9)));
    take(new Input.PeerKnown(nowNanos, peer(1), 1));
    assertEquals(Optional.empty(), core.observations(nowNanos).get(0).latency());
  }

  @Test
  void sendsAllUpdatesInMessagesOfBoundedSize() {
    mesh(40);
    for (int i = 2; i < 40; i++) {
      receiveUpdate(peer(i), FIRST, Health.FAILED);
    }
    Set<PeerId> received = new TreeSet<>();
    for (int i = 0; i < 40; i++) {
      List<HealthUpdate> updates = pong().updates();
      assertTrue(updates.size() <= Heartbeat.MAX_UPDATES);
      updates.forEach(update -> received.add(update.peer()));
    }
    assertEquals(38, received.size());
  }

  @Test
  void reportsGradesOnlyOnceAllPeersUnderstandThem() {
    mesh(3);
    answering.remove(peer(2));
    run(5);
    assertEquals(Map.of(), core.grades().get(peer(0)));
    take(new Input.GradesAllowed(nowNanos));
    run(1);
    assertEquals(Map.of(peer(2), 1), core.grades().get(peer(0)));
  }

  @Test
  void refusesMessagesThatNoCorrectPeerSends() {
    mesh(3);
    Incarnation impossible = new Incarnation(1, Long.MAX_VALUE);
    HealthUpdate valid = new HealthUpdate(peer(2), FIRST, Health.SUSPECT, peer(1));
    List<Heartbeat> refused =
        List.of(
            new Heartbeat.Pong(peer(1), FIRST, nowNanos, Collections.nCopies(9, valid), List.of()),
            new Heartbeat.Ping(peer(1), impossible, nowNanos, List.of(), List.of()),
            pong(new HealthUpdate(peer(2), impossible, Health.SUSPECT, peer(1))),
            pong(new HealthUpdate(peer(2), REFUTED, Health.UP, peer(1))),
            pong(new HealthUpdate(peer(2), FIRST, Health.SUSPECT, peer(2))),
            new Heartbeat.Pong(
                peer(1),
                FIRST,
                0,
                List.of(),
                List.of(new LinkReport(peer(1), 1, 1, Set.of(), true, Map.of(peer(2), 4)))),
            new Heartbeat.AskConfirmation(peer(1), FIRST, peer(1), FIRST),
            new Heartbeat.Confirmation(peer(1), FIRST, peer(2), impossible, true));
    for (Heartbeat message : refused) {
      receive(message);
      assertEquals(1, declared.size(), message::toString);
      assertEquals(peer(1), ((Effect.MessageRefused) declared.get(0)).from());
      declared.clear();
    }
    assertEquals(Health.UP, healthOf(2));
  }

  private static Heartbeat pong(HealthUpdate update) {
    return new Heartbeat.Pong(peer(1), FIRST, 0, List.of(update), List.of());
  }

  @Test
  void refusesATimeoutThatIsNotLongerThanTheInterval() {
    assertThrows(
        IllegalArgumentException.class,
        () -> new HeartbeatSettings(Duration.ofSeconds(1), Duration.ofSeconds(1)));
  }
}
