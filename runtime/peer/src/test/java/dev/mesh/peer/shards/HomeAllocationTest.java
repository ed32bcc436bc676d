package dev.mesh.peer.shards;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Ring;
import dev.mesh.protocols.placement.HashPlacement;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.ActorPath;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.EmptyLocalActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.japi.Util;
import org.junit.jupiter.api.Test;
import scala.collection.immutable.IndexedSeq;
import scala.concurrent.Future;

class HomeAllocationTest {
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");
  private static final HashPlacement RING = new HashPlacement(Ring.of(Map.of(A, "", B, "")));
  private static final Map<PeerId, String> BOTH = Map.of(A, "a:1", B, "b:1");
  private static final ActorRef AT_A = region("pekko://mesh/region");
  private static final ActorRef AT_B = region("pekko://mesh@b:1/region");
  private static final EntityType<Void> PREFERS_B =
      new EntityType<>("test", Void.class, 1, i -> Behaviors.empty(), i -> Optional.of(B));
  private static final Map<ActorRef, IndexedSeq<String>> SHARD_AT_A =
      Map.of(AT_A, shards("0"), AT_B, shards());

  @Test
  void allocatesAtThePreferredHostOrElseByTheRing() {
    assertEquals(AT_B, valueOf(allocate(BOTH, SHARD_AT_A)));
    assertEquals(AT_A, valueOf(allocate(Map.of(A, "a:1"), SHARD_AT_A)));
    assertEquals(AT_A, valueOf(allocate(BOTH, Map.of(AT_A, shards()))));
  }

  @Test
  void allocatesNothingWhileOnlyWitnessesHaveRegions() {
    assertFalse(allocate(Map.of(), SHARD_AT_A).isCompleted());
  }

  @Test
  void movesAShardHomeOnlyIfEveryRegionAnswers() {
    Map<PeerId, String> onlyB = Map.of(B, "b:1");
    assertEquals(Set.of("0"), moves(BOTH, Set.of("a:1", "b:1")));
    assertEquals(Set.of(), moves(onlyB, Set.of("b:1")));
    assertEquals(Set.of(), moves(Map.of(A, "a:1"), Set.of("a:1", "b:1")));
  }

  private static Future<ActorRef> allocate(
      Map<PeerId, String> available, Map<ActorRef, IndexedSeq<String>> current) {
    return allocation(available, Set.of()).allocateShard(AT_A, "0", current);
  }

  private static Set<String> moves(Map<PeerId, String> available, Set<String> answering) {
    return valueOf(allocation(available, answering).rebalance(SHARD_AT_A, Set.of()));
  }

  private static HomeAllocation allocation(Map<PeerId, String> available, Set<String> answering) {
    Hosts hosts = new Hosts(RING, RING::spread, available, Optional.empty(), answering);
    return new HomeAllocation(PREFERS_B, "a:1", () -> hosts);
  }

  private static ActorRef region(String path) {
    return new EmptyLocalActorRef(null, ActorPath.fromString(path), null);
  }

  private static IndexedSeq<String> shards(String... ids) {
    return Util.immutableIndexedSeq(List.of(ids));
  }

  private static <T> T valueOf(Future<T> future) {
    return future.value().get().get();
  }
}
