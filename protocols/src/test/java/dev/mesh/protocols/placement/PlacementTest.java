package dev.mesh.protocols.placement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Ring;
import dev.mesh.protocols.placement.Requirement.Way;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PlacementTest {
  private static final Requirement RESIZE =
      new Requirement("resize", Set.of("gpu", "ssd"), Way.AUCTION);
  private static final Auction AUCTION = new Auction(AuctionWeights.DEFAULT);

  /** A bidder with fixed values. */
  private record Peer(
      PeerId peer,
      Set<String> kinds,
      Set<String> capabilities,
      boolean hasRoom,
      double freeCapacity,
      double reputation,
      double resources,
      Map<String, Performance> byKind)
      implements Bidder {
    @Override
    public boolean hasRoom(String kind) {
      return hasRoom;
    }

    @Override
    public double freeCapacity(String kind) {
      return freeCapacity;
    }

    @Override
    public Performance performance(String kind) {
      return byKind.getOrDefault(kind, Performance.UNTRIED);
    }
  }

  private static Peer experienced(String id, Map<String, Performance> byKind) {
    return new Peer(new PeerId(id), Set.of("resize", "zip"), Set.of(), true, 1, 0.5, 1, byKind);
  }

  private static Requirement wanting(String... capabilities) {
    return new Requirement("resize", Set.of(capabilities), Way.AUCTION);
  }

  /** Returns the winners of many auctions, so that a tie shows. */
  private static Set<String> winners(Requirement requirement, Peer... peers) {
    return IntStream.range(0, 30)
        .boxed()
        .flatMap(
            i -> AUCTION.choose("t" + i, Candidate.among(List.of(peers), requirement)).stream())
        .map(it -> it.peer().value())
        .collect(Collectors.toSet());
  }

  private static Peer peer(String id, double freeCapacity, String... capabilities) {
    return new Peer(
        new PeerId(id),
        Set.of("resize"),
        Set.of(capabilities),
        true,
        freeCapacity,
        0.5,
        1,
        Map.of());
  }

  private static Peer random(int number, Random random) {
    Set<String> capabilities = new HashSet<>();
    for (String capability : List.of("gpu", "ssd", "arm")) {
      if (random.nextInt(4) > 0) {
        capabilities.add(capability);
      }
    }
    return new Peer(
        new PeerId("p" + number),
        random.nextInt(5) == 0 ? Set.of("other") : Set.of("resize"),
        capabilities,
        random.nextBoolean(),
        random.nextDouble(),
        random.nextDouble(),
        random.nextDouble(),
        Map.of());
  }

  private static Optional<String> choose(PlacementRule rule, String task, List<Peer> peers) {
    return rule.choose(task, Candidate.among(peers, RESIZE)).map(winner -> winner.peer().value());
  }

  private static Ring ring(List<Peer> peers) {
    Map<PeerId, String> zones = new HashMap<>();
    peers.forEach(peer -> zones.put(peer.peer(), ""));
    return Ring.of(zones);
  }

  @Test
  void scoreIsTheWeightedSum() {
    Peer half =
        new Peer(new PeerId("a"), Set.of("resize"), Set.of(), true, 0.5, 0.25, 0.1, Map.of());
    double score = AUCTION.score(new Candidate<>(half, "resize", 0.75), 0).total();
    assertEquals(0.4 * 0.75 + 0.3 * 0.5 + 0.2 * 0.25 + 0.1 * 0.1, score, 1e-12);
  }

  @Test
  void peersWithTooFewCapabilitiesAreNotEligible() {
    List<Peer> peers = List.of(peer("a", 1, "gpu"), peer("b", 0.1, "gpu", "ssd"));
    assertEquals(Optional.of("b"), choose(AUCTION, "t", peers));
  }

  @Test
  void breaksTiesRegardlessOfOrderAndSpreadsTasksOverThePeers() {
    List<Peer> peers = new ArrayList<>();
    for (String id : List.of("a", "b", "c")) {
      peers.add(peer(id, 1, "gpu", "ssd"));
    }
    Set<String> winners = new HashSet<>();
    for (int i = 0; i < 50; i++) {
      Optional<String> winner = choose(AUCTION, "task-" + i, peers);
      Collections.reverse(peers);
      assertEquals(winner, choose(AUCTION, "task-" + i, peers));
      winners.add(winner.orElseThrow());
    }
    assertEquals(Set.of("a", "b", "c"), winners);
  }

  @RepeatedTest(100)
  void auctionChoosesTheHighestScoreWithRoom(RepetitionInfo run) {
    Random random = new Random(run.getCurrentRepetition());
    List<Peer> peers = new ArrayList<>();
    for (int i = random.nextInt(6); i >= 0; i--) {
      peers.add(random(i, random));
    }
    List<Candidate<Peer>> able = Candidate.among(peers, RESIZE);
    Optional<Peer> winner = AUCTION.choose("t", able);
    assertEquals(
        able.stream()
            .filter(it -> it.bidder().hasRoom(""))
            .mapToDouble(it -> AUCTION.score(it, 0).total())
            .max(),
        winner.stream()
            .flatMap(it -> able.stream().filter(candidate -> candidate.bidder().equals(it)))
            .mapToDouble(it -> AUCTION.score(it, 0).total())
            .max());
  }

  @RepeatedTest(100)
  void hashPlacementChoosesTheOwnerOrWaitsForIt(RepetitionInfo run) {
    Random random = new Random(run.getCurrentRepetition());
    List<Peer> peers = new ArrayList<>();
    for (int i = random.nextInt(6); i >= 0; i--) {
      peers.add(random(i, random));
    }
    List<Candidate<Peer>> able = Candidate.among(peers, RESIZE);
    HashPlacement rule = new HashPlacement(ring(peers));
    Optional<PeerId> owner =
        ring(peers)
            .clockwise("shard-" + HashPlacement.shardOf("t"))
            .filter(id -> able.stream().anyMatch(it -> it.bidder().peer().equals(id)))
            .findFirst();
    assertEquals(owner, rule.owner("t", able).map(Peer::peer));
    Optional<Peer> winner = rule.choose("t", able);
    assertEquals(owner.isPresent() && rule.owner("t", able).get().hasRoom(""), winner.isPresent());
  }

  @Test
  void capabilityPlacementPrefersTheBestMatchThenFreeCapacity() {
    Requirement four = new Requirement("resize", Set.of("a", "b", "c", "d"), Way.CAPABILITY);
    List<Peer> peers =
        List.of(
            peer("idle", 1, "a", "b", "c"),
            peer("busy", 0.1, "a", "b", "c", "d"),
            peer("calm", 0.2, "a", "b", "c", "d"));
    Optional<Peer> winner = new CapabilityPlacement().choose("t", Candidate.among(peers, four));
    assertEquals("calm", winner.orElseThrow().peer().value());
  }

  @Test
  void explainsWhyNoPeerCanRunATask() {
    String kinds =
        Candidate.whyNone(List.of(peer("a", 1)), new Requirement("sing", Set.of(), Way.HASH));
    assertEquals(
        "no peer has a handler for kind 'sing', and no outside worker asks for it now; the peers have handlers for resize",
        kinds);
    String capabilities = Candidate.whyNone(List.of(peer("a", 1, "gpu")), RESIZE);
    assertTrue(capabilities.endsWith("[gpu, ssd]; the best is a with 0.50"), capabilities);
  }

  @Test
  void convertsRequirementsToBytesAndBack() {
    assertEquals(RESIZE, Requirement.fromBytes(RESIZE.toBytes()));
  }

  @Test
  void refusesWeightsThatDoNotAddUpToOne() {
    assertThrows(IllegalArgumentException.class, () -> new AuctionWeights(0.4, 0.4, 0.4, 0));
  }

  @Test
  void weightsDecideWhoIsEligible() {
    assertEquals(
        Set.of("a"), winners(wanting("gpu:7", "ssd:3"), peer("a", 0, "gpu"), peer("b", 1, "ssd")));
    assertEquals(Set.of(), winners(wanting("gpu:69", "ssd:31"), peer("a", 1, "gpu")));
  }

  @Test
  void noWeightMakesUpForARequiredCapability() {
    Requirement requirement = wanting("gpu:required", "ssd:100");
    assertEquals(Set.of(), winners(requirement, peer("a", 1, "ssd")));
    String why = Candidate.whyNone(List.of(peer("a", 1, "ssd")), requirement);
    assertTrue(why.endsWith("the best is a, which lacks gpu"), why);
  }

  @Test
  void aPreferredCapabilityWinsButIsNotNeeded() {
    Requirement requirement = wanting("ssd:preferred:5");
    assertEquals(Set.of("b"), winners(requirement, peer("a", 1), peer("b", 0.5, "ssd")));
    assertEquals(Set.of("a"), winners(requirement, peer("a", 1)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "gpu:0", "gpu:101", "gpu:", "gpu:3:required", "gpu:nice", "!gpu"})
  void refusesMalformedCapabilities(String text) {
    assertEquals(Optional.empty(), WantedCapability.parse(text));
  }

  @Test
  void eachKindGoesToThePeerThatRunsItFaster() {
    Performance fast = Performance.UNTRIED.afterSuccess(100);
    Performance slow = Performance.UNTRIED.afterSuccess(300);
    Peer a = experienced("a", Map.of("resize", fast, "zip", slow));
    Peer b = experienced("b", Map.of("resize", slow, "zip", fast));
    assertEquals(Set.of("a"), winners(wanting(), a, b));
    assertEquals(Set.of("b"), winners(new Requirement("zip", Set.of(), Way.AUCTION), a, b));
  }

  @Test
  void aFailingPeerLosesAndAnUntriedPeerGetsItsChance() {
    Peer failing = experienced("failing", Map.of("resize", Performance.UNTRIED.afterFailure()));
    Peer slow = experienced("slow", Map.of("resize", Performance.UNTRIED.afterSuccess(9_000)));
    assertEquals(
        Set.of("slow", "new"), winners(wanting(), failing, slow, experienced("new", Map.of())));
  }
}
