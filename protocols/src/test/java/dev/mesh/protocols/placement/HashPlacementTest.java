package dev.mesh.protocols.placement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Ring;
import dev.mesh.protocols.placement.Requirement.Way;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HashPlacementTest {
  private static final String KIND = "resize";
  private static final int SHARD = HashPlacement.shardOf("t");
  private static final HashPlacement RULE =
      new HashPlacement(
          Ring.of(Map.of(new PeerId("a"), "", new PeerId("b"), "", new PeerId("c"), "")));

  // The peers in the order in which they follow the shard on the ring.
  private static final PeerId FIRST = RULE.home(SHARD, any -> true).orElseThrow();
  private static final PeerId SECOND = RULE.home(SHARD, it -> !it.equals(FIRST)).orElseThrow();
  private static final PeerId THIRD =
      RULE.home(SHARD, it -> !it.equals(FIRST) && !it.equals(SECOND)).orElseThrow();

  private record Worker(PeerId peer, Set<String> kinds, boolean isDraining, boolean isHost)
      implements Bidder {
    @Override
    public boolean hosts(int shard) {
      return isHost && shard == SHARD;
    }

    @Override
    public Set<String> capabilities() {
      return Set.of();
    }

    @Override
    public boolean isDraining(String kind) {
      return isDraining;
    }

    @Override
    public boolean hasRoom(String kind) {
      return true;
    }

    @Override
    public double freeCapacity(String kind) {
      return 1;
    }

    @Override
    public double reputation() {
      return 1;
    }

    @Override
    public Performance performance(String kind) {
      return Performance.UNTRIED;
    }

    @Override
    public double resources() {
      return 1;
    }
  }

  @Test
  void theHostOfTheShardRunsTheTask() {
    assertEquals(THIRD, winner(other(FIRST), other(SECOND), host(THIRD)));
  }

  @Test
  void theRingDecidesWhileNoPeerOrSeveralPeersNameTheShard() {
    assertEquals(FIRST, winner(other(THIRD), other(SECOND), other(FIRST)));
    assertEquals(SECOND, winner(other(FIRST), host(THIRD), host(SECOND)));
  }

  @Test
  void theNextPeerStandsInForAHostThatCannotRunTheTask() {
    Worker drained = new Worker(FIRST, Set.of(KIND), true, true);
    Worker withoutHandler = new Worker(FIRST, Set.of("other"), false, true);
    assertEquals(SECOND, winner(drained, other(SECOND), other(THIRD)));
    assertEquals(SECOND, winner(withoutHandler, other(SECOND), other(THIRD)));
  }

  @Test
  void noPeerGetsMoreThanAnEvenShareOfTheShards() {
    List<PeerId> hosts = RULE.spread(HashPlacement.SHARDS);
    assertEquals(
        List.of(42, 43, 43),
        Stream.of(FIRST, SECOND, THIRD)
            .map(it -> Collections.frequency(hosts, it))
            .sorted()
            .toList());
    assertEquals(List.of(), new HashPlacement(Ring.of(Map.of())).spread(HashPlacement.SHARDS));
  }

  @Test
  void idsWithACommonPrefixFillAllShardsEvenly() {
    int[] counts = new int[HashPlacement.SHARDS];
    IntStream.range(0, 1000 * counts.length)
        .forEach(i -> counts[HashPlacement.shardOf("order:" + i)]++);
    IntStream.of(counts).forEach(count -> assertTrue(count > 850 && count < 1150, "" + count));
  }

  private static Worker host(PeerId peer) {
    return new Worker(peer, Set.of(KIND), false, true);
  }

  private static Worker other(PeerId peer) {
    return new Worker(peer, Set.of(KIND), false, false);
  }

  private static PeerId winner(Worker... workers) {
    Requirement requirement = new Requirement(KIND, Set.of(), Way.HASH);
    return RULE.choose("t", Candidate.among(List.of(workers), requirement)).orElseThrow().peer();
  }
}
