package dev.mesh.protocols.overlay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.overlay.Overlay.Effect;
import dev.mesh.protocols.overlay.Overlay.Input;
import dev.mesh.protocols.overlay.OverlayMessage.Link;
import dev.mesh.protocols.overlay.OverlayMessage.Rest;
import dev.mesh.protocols.overlay.OverlayMessage.Shuffle;
import dev.mesh.protocols.overlay.OverlayMessage.Sighting;
import dev.mesh.protocols.overlay.OverlayMessage.Unlink;
import dev.mesh.protocols.simulation.SeededRandom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class OverlayTest {
  private static final OverlaySettings SETTINGS = OverlaySettings.DEFAULT;
  private final Overlay overlay =
      new Overlay(candidate("self", 1), SETTINGS, new SeededRandom(1).fork());

  @Test
  void aCandidateBecomesANeighbourOnceItAgrees() {
    overlay.handle(new Input.PeersKnown(List.of(candidate("a", 1))));
    List<Effect> asks = round();
    assertTrue(
        asks.contains(new Effect.Send(candidate("a", 1), new Link(candidate("self", 1), 0))));
    assertEquals(List.of(), overlay.neighbours());
    assertTrue(receive(new Link(candidate("a", 1), 1)).contains(connected("a")));
    assertEquals(List.of(new PeerId("a")), overlay.neighbours());
  }

  @Test
  void aSearchAsksAPeerThatWasGivenUp() {
    overlay.handle(new Input.PeerGone(new PeerId("a"), 1));
    overlay.handle(new Input.PeersKnown(List.of(candidate("a", 1))));
    assertEquals(List.of(), round());

    assertEquals(
        List.of(new Effect.Send(candidate("a", 1), new Link(candidate("self", 1), 0))),
        overlay.handle(new Input.Search(List.of(candidate("a", 1)))));
  }

  @Test
  void acceptsAPeerThatAsks() {
    List<Effect> effects = receive(new Link(candidate("a", 1), 0));
    assertEquals(
        List.of(
            connected("a"), new Effect.Send(candidate("a", 1), new Link(candidate("self", 1), 1))),
        effects);
  }

  @Test
  void dropsASilentNeighbourAndIgnoresOldSightingsOfIt() {
    receive(new Link(candidate("a", 1), 1));
    List<Effect> effects = new ArrayList<>();
    for (int i = 0; i <= SETTINGS.silentRounds(); i++) {
      effects.addAll(round());
    }
    assertTrue(effects.contains(disconnected("a")));
    tell(candidate("b", 1), new Sighting(candidate("a", 1), 0));
    assertFalse(overlay.candidates().contains(new PeerId("a")), "an old sighting");
    tell(candidate("b", 1), new Sighting(candidate("a", 2), 0));
    assertTrue(overlay.candidates().contains(new PeerId("a")), "it has begun another life");
  }

  @Test
  void dropsAFailedNeighbourUnlessItHasRestarted() {
    receive(new Link(candidate("a", 2), 1));
    assertEquals(List.of(), overlay.handle(new Input.PeerGone(new PeerId("a"), 1)));
    assertEquals(
        List.of(disconnected("a")), overlay.handle(new Input.PeerGone(new PeerId("a"), 2)));
  }

  @Test
  void refusesImpossibleMessages() {
    Candidate from = candidate("a", 1);
    Sighting told = new Sighting(candidate("b", 1), 0);
    for (OverlayMessage message :
        List.of(
            new Link(from, -1),
            new Rest(from, -1),
            new Link(from, OverlaySettings.MAX_NEIGHBOURS + 1),
            new Unlink(from, List.of(told, new Sighting(candidate("c", 1), Integer.MAX_VALUE))),
            new Unlink(from, List.of(new Sighting(candidate("c", 1), -1))),
            new Shuffle(
                from, false, Collections.nCopies(OverlaySettings.MAX_SIGHTINGS + 1, told)))) {
      List<Effect> effects = receive(message);
      assertEquals(1, effects.size(), effects::toString);
      assertEquals(new PeerId("a"), ((Effect.MessageRefused) effects.get(0)).from());
    }
    assertEquals(List.of(), overlay.candidates());
    assertEquals(List.of(), overlay.neighbours());
  }

  @Test
  void ignoresMessagesOfAnEarlierIncarnation() {
    receive(new Link(candidate("a", 2), 1));
    assertEquals(List.of(), receive(new Unlink(candidate("a", 1), List.of())));
    assertEquals(List.of(new PeerId("a")), overlay.neighbours());
  }

  @Test
  void doesNotAskAPeerAgainRightAfterItDeclined() {
    receive(new Link(candidate("a", 1), 1));
    receive(new Unlink(candidate("a", 1), List.of(new Sighting(candidate("b", 1), 3))));
    assertEquals(List.of(), overlay.neighbours());
    assertTrue(overlay.candidates().contains(new PeerId("b")));
    List<Effect> next = round();
    assertTrue(links(next).contains(new PeerId("b")));
    assertFalse(links(next).contains(new PeerId("a")));
  }

  @Test
  void keepsTheRingSuccessorWithinTheMaximum() {
    IntStream.range(0, 50).forEach(i -> receive(new Link(candidate("p" + i, 1), 4)));
    overlay.checkInvariants();
    assertEquals(SETTINGS.maxNeighbours(), overlay.neighbours().size());
    long self = RingPosition.of(new PeerId("self"));
    PeerId successor =
        IntStream.range(0, 50)
            .mapToObj(i -> new PeerId("p" + i))
            .min((a, b) ->
                Long.compareUnsigned(
                    RingPosition.ahead(self, RingPosition.of(a)),
                    RingPosition.ahead(self, RingPosition.of(b))))
            .orElseThrow();
    assertTrue(overlay.neighbours().contains(successor));
  }

  @Test
  void makesRoomForAPeerWithTooFewNeighbours() {
    IntStream.range(0, 50).forEach(i -> receive(new Link(candidate("p" + i, 1), 5)));
    List<Effect> effects = receive(new Link(candidate("lonely", 1), 1));
    assertTrue(effects.contains(connected("lonely")));
    assertEquals(SETTINGS.maxNeighbours(), overlay.neighbours().size());
  }

  @Test
  void asksDistrustedPeersLast() {
    List<Candidate> known = new ArrayList<>();
    Set<PeerId> distrusted = Set.of(new PeerId("p0"), new PeerId("p1"), new PeerId("p2"));
    IntStream.range(0, 30).forEach(i -> known.add(candidate("p" + i, 1)));
    long asked = 0;
    for (int seed = 0; seed < 50; seed++) {
      Overlay one = new Overlay(candidate("s" + seed, 1), SETTINGS, new SeededRandom(seed));
      one.handle(new Input.Distrusted(distrusted));
      one.handle(new Input.PeersKnown(known));
      Set<PeerId> links = links(one.handle(new Input.Round()));
      // The successor on the ring is asked in any case, even if it is distrusted.
      asked += links.stream().filter(distrusted::contains).count();
    }
    assertTrue(
        asked < 25, "50 peers sent " + asked + " requests to the 3 distrusted of 30 candidates");
  }

  @Test
  void sendsABoundedNumberOfSightingsOfOtherPeers() {
    IntStream.range(0, 60).forEach(i -> tell(candidate("p" + i, 1)));
    List<Effect> effects = receive(new Shuffle(candidate("p3", 1), true, List.of()));
    Effect.Send answer = (Effect.Send) effects.get(0);
    Shuffle told = (Shuffle) answer.message();
    assertFalse(told.wantsAnswer());
    assertEquals(SETTINGS.sightingsPerMessage(), told.sightings().size());
    assertTrue(
        told.sightings().stream().noneMatch(it -> it.candidate().peer().value().equals("p3")));
    overlay.checkInvariants();
  }

  @Test
  void confirmsLinksInEachRoundUntilAllPeersCanReadARest() {
    for (int i = 0; i < 3 * Pace.CALM_ROUNDS; i++) {
      receive(new Link(candidate("a", 1), 1));
      assertEquals(Set.of(new PeerId("a")), links(round()));
    }
  }

  @Test
  void takesOneTurnInManyRoundsAtRest() {
    restBesideA();
    List<Class<?>> sent = new ArrayList<>();
    for (int i = 0; i < Pace.ROUNDS_PER_TURN; i++) {
      round().forEach(it -> sent.add(((Effect.Send) it).message().getClass()));
    }
    assertEquals(List.of(Rest.class, Shuffle.class), sent);
  }

  @Test
  void answersANeighbourThatIsAwakeInEachRoundEvenIfLinksAreLost() {
    restBesideA();
    Effect answer = new Effect.Send(candidate("a", 1), new Rest(candidate("self", 1), 1));
    receive(new Link(candidate("a", 1), 1));
    for (int i = 0; i < SETTINGS.silentRounds(); i++) {
      assertTrue(round().contains(answer), "round " + i);
    }
  }

  @Test
  void asksAnOverdueNeighbourBeforeDroppingIt() {
    restBesideA();
    for (int i = 0; i < Pace.ROUNDS_PER_TURN + Pace.GRACE_ROUNDS; i++) {
      assertEquals(Set.of(), links(round()));
    }
    assertDropsSilentA();
  }

  @Test
  void dropsASilentNeighbourAsSoonAsEverAfterASearch() {
    restBesideA();
    overlay.handle(new Input.Search(List.of()));
    assertDropsSilentA();
  }

  @Test
  void wakesWhenANeighbourComesOrGoes() {
    restBesideA();
    receive(new Link(candidate("b", 1), 1));
    assertTrue(links(round()).contains(new PeerId("a")));
    receive(new Unlink(candidate("b", 1), List.of()));
    overlay.handle(new Input.PeerGone(new PeerId("b"), 1));
    restBesideA();
    overlay.handle(new Input.PeerGone(new PeerId("a"), 1));
    tell(candidate("c", 1));
    for (int i = 0; i < 2; i++) {
      assertTrue(
          round().stream().anyMatch(it -> ((Effect.Send) it).message() instanceof Shuffle),
          "round " + i);
    }
  }

  @Test
  void aSearchFindsRoomInAFullView() {
    IntStream.range(0, 60).forEach(i -> tell(candidate("p" + i, 1)));
    List<Candidate> up = IntStream.range(0, 60).mapToObj(i -> candidate("q" + i, 1)).toList();
    overlay.handle(new Input.Search(up));
    assertTrue(overlay.candidates().stream().anyMatch(it -> it.value().startsWith("q")));
    overlay.checkInvariants();
  }

  private void restBesideA() {
    overlay.handle(new Input.MayRest(true));
    for (int i = 0; i <= Pace.CALM_ROUNDS; i++) {
      round();
      receive(new Rest(candidate("a", 1), 1));
    }
  }

  private void assertDropsSilentA() {
    for (int i = 0; i < SETTINGS.silentRounds(); i++) {
      assertEquals(Set.of(new PeerId("a")), links(round()));
    }
    assertTrue(round().contains(disconnected("a")));
  }

  @Test
  void refusesInvalidSettings() {
    assertThrows(
        IllegalArgumentException.class, () -> new OverlaySettings(2, 4, 5, 40, 8, 4, 3, 60));
    assertThrows(
        IllegalArgumentException.class, () -> new OverlaySettings(3, 4, 5, 9, 8, 4, 3, 60));
    assertThrows(
        IllegalArgumentException.class, () -> new OverlaySettings(3, 4, 5, 40, 8, 4, 3, 3));
  }

  private List<Effect> round() {
    return overlay.handle(new Input.Round());
  }

  private List<Effect> receive(OverlayMessage message) {
    return overlay.handle(new Input.Received(message));
  }

  private void tell(Candidate from, Sighting... sightings) {
    receive(new Shuffle(from, false, List.of(sightings)));
  }

  private static Set<PeerId> links(List<Effect> effects) {
    Set<PeerId> to = new HashSet<>();
    for (Effect effect : effects) {
      if (effect instanceof Effect.Send it && it.message() instanceof Link) {
        to.add(it.to().peer());
      }
    }
    return to;
  }

  private static Effect connected(String peer) {
    return new Effect.Connected(new PeerId(peer));
  }

  private static Effect disconnected(String peer) {
    return new Effect.Disconnected(new PeerId(peer));
  }

  private static Candidate candidate(String peer, long incarnation) {
    return new Candidate(new PeerId(peer), incarnation, peer + ":1", "zone");
  }
}
