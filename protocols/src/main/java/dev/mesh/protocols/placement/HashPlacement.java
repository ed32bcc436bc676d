package dev.mesh.protocols.placement;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.StableHash;
import dev.mesh.protocols.directory.Ring;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * A distributed hash table: a task's id belongs to one of {@link #SHARDS} shards, and the peer that
 * hosts the shard owns the task. If the owner is busy, the task waits.
 *
 * <p>While no candidate hosts the shard, the owner is the first candidate after the shard on the
 * ring ({@link #home}). The shards of a failed peer are allocated by the same rule, so its tasks go
 * at once to the peers that will get its shards.
 */
public final class HashPlacement implements PlacementRule {
  /** The number of shards. A constant of the protocol: it must be equal at all peers. */
  public static final int SHARDS = 128;

  private final Ring ring;

  public HashPlacement(Ring ring) {
    this.ring = ring;
  }

  /** Returns the number of peers on the ring. */
  public int peers() {
    return ring.peers().size();
  }

  /** Returns the shard of a task's id, from 0 to {@link #SHARDS} - 1. */
  public static int shardOf(String id) {
    return (int) Long.remainderUnsigned(StableHash.of("shard", id), SHARDS);
  }

  @Override
  public <B extends Bidder> Optional<B> choose(String taskId, List<Candidate<B>> candidates) {
    return owner(taskId, candidates).filter(it -> it.hasRoom(candidates.get(0).kind()));
  }

  /** Returns the owner of a task, even if it has no room; empty if no candidate is on the ring. */
  public <B extends Bidder> Optional<B> owner(String taskId, List<Candidate<B>> candidates) {
    return owner(shardOf(taskId), candidates);
  }

  /**
   * Returns the owner of a shard, even if it has no room; empty if no candidate is on the ring.
   * While a shard moves, two bids may name it; the ring then decides between them.
   */
  public <B extends Bidder> Optional<B> owner(int shard, List<Candidate<B>> candidates) {
    List<B> all = candidates.stream().map(Candidate::bidder).toList();
    List<B> hosts = all.stream().filter(bidder -> bidder.hosts(shard)).toList();
    return firstOnRing(shard, hosts).or(() -> firstOnRing(shard, all));
  }

  /**
   * Returns a peer for each of {@code count} shards; none if the ring is empty. A shard goes to the
   * first peer after it that has less than an even share (consistent hashing with bounded loads).
   * The ring alone can give one of three peers half of the shards.
   */
  public List<PeerId> spread(int count) {
    int share = (int) Math.ceil((double) count / ring.peers().size());
    Map<PeerId, Integer> loads = new HashMap<>();
    List<PeerId> hosts = new ArrayList<>();
    for (int shard = 0; shard < count && !ring.peers().isEmpty(); shard++) {
      PeerId host = home(shard, peer -> loads.getOrDefault(peer, 0) < share).orElseThrow();
      loads.merge(host, 1, Integer::sum);
      hosts.add(host);
    }
    return List.copyOf(hosts);
  }

  /** Returns the first eligible peer after a shard on the ring. */
  public Optional<PeerId> home(int shard, Predicate<PeerId> isEligible) {
    return ring.clockwise("shard-" + shard).filter(isEligible).findFirst();
  }

  private <B extends Bidder> Optional<B> firstOnRing(int shard, Collection<B> bidders) {
    if (bidders.size() <= 1) {
      return bidders.stream().filter(bidder -> ring.peers().contains(bidder.peer())).findAny();
    }
    return home(shard, peer -> find(peer, bidders).isPresent())
        .flatMap(peer -> find(peer, bidders));
  }

  private static <B extends Bidder> Optional<B> find(PeerId peer, Collection<B> bidders) {
    return bidders.stream().filter(bidder -> bidder.peer().equals(peer)).findAny();
  }
}
