package dev.mesh.peer.shards;

import dev.mesh.peer.protocols.ClusterMembership;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.sharding.ShardCoordinator.AbstractShardAllocationStrategy;
import org.apache.pekko.dispatch.Futures;
import scala.collection.immutable.IndexedSeq;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;

/** Allocates each shard at its {@link Hosts#home}, and moves it when its home has changed. */
final class HomeAllocation extends AbstractShardAllocationStrategy {
  private final EntityType<?> type;
  private final String ownAddress;
  private final Supplier<Hosts> hosts;

  /**
   * @param ownAddress host:port of this peer, whose own region has no address in its path
   * @param hosts returns the latest hosts; thread-safe
   */
  HomeAllocation(EntityType<?> type, String ownAddress, Supplier<Hosts> hosts) {
    this.type = type;
    this.ownAddress = ownAddress;
    this.hosts = hosts;
  }

  /** Gives no answer while no peer is available; the region that has asked will ask again. */
  @Override
  public Future<ActorRef> allocateShard(
      ActorRef requester, String shard, Map<ActorRef, IndexedSeq<String>> current) {
    return home(hosts.get(), shard, byAddress(current.keySet()))
        .map(Futures::successful)
        .orElseGet(() -> Futures.<ActorRef>promise().future());
  }

  @Override
  public Future<Set<String>> rebalance(
      Map<ActorRef, IndexedSeq<String>> current, Set<String> underWay) {
    Hosts now = hosts.get();
    Set<String> moves = new HashSet<>();
    Map<String, ActorRef> regions = byAddress(current.keySet());
    // A hand-off waits for an answer from every region, and holds the shard's messages meanwhile.
    boolean allAnswer = now.answering().containsAll(regions.keySet());
    if (underWay.isEmpty() && allAnswer && now.obstacle().isEmpty()) {
      current.forEach((region, shards) ->
          CollectionConverters.asJava(shards).stream()
              .filter(shard -> !home(now, shard, regions).orElse(region).equals(region))
              .forEach(moves::add));
    }
    return Futures.successful(moves);
  }

  private Optional<ActorRef> home(Hosts now, String shard, Map<String, ActorRef> regions) {
    return now.home(type, Integer.parseInt(shard), regions::containsKey)
        .map(peer -> regions.get(now.available().get(peer)));
  }

  private Map<String, ActorRef> byAddress(Set<ActorRef> regions) {
    Map<String, ActorRef> found = new HashMap<>();
    for (ActorRef region : regions) {
      Address address = region.path().address();
      found.put(address.hasLocalScope() ? ownAddress : ClusterMembership.hostPort(address), region);
    }
    return found;
  }
}
