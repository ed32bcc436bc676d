package dev.mesh.protocols.heartbeat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.heartbeat.FailureDetector.Effect;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import dev.mesh.protocols.heartbeat.FailureDetector.Input;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests how accusations against the detector's own peer and against other peers are refuted. */
class RefutationTest extends DetectorFixture {
  @Test
  void acceptsOnlyAHigherIncarnationAsRefutation() {
    mesh(3);
    receiveUpdate(peer(2), FIRST, Health.FAILED);
    run(2);
    assertEquals(Health.FAILED, healthOf(2), "its answer shows no higher incarnation");
    answering.put(peer(2), REFUTED);
    run(1);
    assertEquals(Health.UP, healthOf(2));
    receiveUpdate(peer(2), FIRST, Health.FAILED);
    assertEquals(Health.UP, healthOf(2));
    receiveUpdate(peer(2), REFUTED, Health.SUSPECT);
    assertEquals(Health.SUSPECT, healthOf(2));
  }

  @Test
  void tellsTheAccusedFirst() {
    mesh(3);
    receiveUpdate(peer(1), FIRST, Health.SUSPECT);
    HealthUpdate first = pong().updates().get(0);
    assertEquals(peer(1), first.peer());
    assertEquals(Health.SUSPECT, first.health());
  }

  @Test
  void refutesASuspicionByAHigherIncarnation() {
    mesh(3);
    receiveUpdate(peer(0), FIRST, Health.SUSPECT);
    receiveUpdate(peer(0), FIRST, Health.SUSPECT); // late: peer 0 has refuted it
    assertEquals(
        List.of(
            new Effect.SuspicionRefuted(FIRST, peer(1)),
            new Effect.FalseAccusation(peer(0), peer(1), false)),
        declared);
    Heartbeat.Pong said = pong();
    assertEquals(REFUTED, said.incarnation());
    assertTrue(
        said.updates().contains(new HealthUpdate(peer(0), REFUTED, Health.UP, peer(0))),
        said.toString());
  }

  @Test
  void reportsOnceThatItWasDeclaredFailed() {
    mesh(3);
    receiveUpdate(peer(0), FIRST, Health.FAILED);
    receiveUpdate(peer(0), FIRST, Health.FAILED);
    assertEquals(
        List.of(
            new Effect.FailureRefuted(FIRST, peer(1)),
            new Effect.FalseAccusation(peer(0), peer(1), false)),
        declared);
    assertFalse(core.health().containsKey(peer(0)));
  }

  @Test
  void reportsItsFailureThoughItHasRefutedTheSuspicionBefore() {
    mesh(3);
    receiveUpdate(peer(0), FIRST, Health.SUSPECT);
    receiveUpdate(peer(0), FIRST, Health.FAILED); // both were waiting during a pause
    assertEquals(
        List.of(
            new Effect.SuspicionRefuted(FIRST, peer(1)),
            new Effect.FalseAccusation(peer(0), peer(1), false),
            new Effect.FailureRefuted(FIRST, peer(1))),
        declared);
  }

  @Test
  void declaresTheEarlierIncarnationFailedWhenAPeerStartsAgain() {
    mesh(3);
    Incarnation later = Incarnation.first(2);
    take(new Input.PeerKnown(nowNanos, peer(1), 2));
    assertEquals(
        List.of(
            new Effect.PeerFailed(peer(1), FIRST, peer(1), Set.of()),
            new Effect.PeerAlive(peer(1), later)),
        declared);
    declared.clear();
    receiveUpdate(peer(1), FIRST, Health.SUSPECT);
    assertEquals(List.of(), declared, "ignores accusations of the earlier life");
  }

  @Test
  void repeatsARefutationToAPeerThatHasMissedIt() {
    mesh(3);
    receiveUpdate(peer(2), REFUTED, Health.UP);
    IntStream.range(0, 50).forEach(i -> pong());
    HealthUpdate refutation = new HealthUpdate(peer(2), REFUTED, Health.UP, peer(2));
    assertFalse(pong().updates().contains(refutation), "it was sent often enough");
    receiveUpdate(peer(2), FIRST, Health.FAILED);
    assertTrue(pong().updates().contains(refutation));
  }

  @Test
  void countsFalseAccusationsOncePerPairUntilMostPeersAreAccused() {
    mesh(4);
    for (int i = 0; i < 3; i++) {
      accuseAndRefute(2, i);
    }
    assertEquals(List.of(new Effect.FalseAccusation(peer(2), peer(1), false)), falselyAccused());
    accuseAndRefute(3, 0);
    accuseAndRefute(2, 3);
    assertEquals(
        List.of(
            new Effect.FalseAccusation(peer(2), peer(1), false),
            new Effect.FalseAccusation(peer(3), peer(1), true),
            new Effect.FalseAccusation(peer(2), peer(1), true)),
        falselyAccused());
    run(SETTINGS.timeout().toSecondsPart() * FalseAccusations.MEMORY + 1);
    declared.clear();
    accuseAndRefute(2, 4);
    assertEquals(List.of(new Effect.FalseAccusation(peer(2), peer(1), false)), falselyAccused());
  }

  private void accuseAndRefute(int accused, int refutations) {
    receiveUpdate(peer(accused), new Incarnation(1, refutations), Health.SUSPECT);
    Incarnation refuted = new Incarnation(1, refutations + 1);
    answering.put(peer(accused), refuted);
    receive(new Heartbeat.Pong(peer(accused), refuted, nowNanos, List.of(), List.of()));
    receiveUpdate(peer(accused), new Incarnation(1, refutations), Health.SUSPECT); // a late copy
  }

  private List<Effect> falselyAccused() {
    return declared.stream().filter(Effect.FalseAccusation.class::isInstance).toList();
  }

  @Test
  void ignoresAccusationsThatArePassedOnOrShared() {
    mesh(4);
    HealthUpdate passedOn = new HealthUpdate(peer(3), FIRST, Health.SUSPECT, peer(2));
    receive(new Heartbeat.Pong(peer(1), FIRST, nowNanos, List.of(passedOn), List.of()));
    receive(new Heartbeat.Pong(peer(3), REFUTED, nowNanos, List.of(), List.of()));
    answering.remove(peer(2));
    run(4);
    receiveUpdate(peer(2), FIRST, Health.FAILED);
    receive(new Heartbeat.Pong(peer(2), REFUTED, nowNanos, List.of(), List.of())); // it was paused
    assertEquals(List.of(), falselyAccused());
    assertEquals(Health.UP, healthOf(2));
  }
}
