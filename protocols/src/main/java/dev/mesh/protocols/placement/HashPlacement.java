package dev.mesh.protocols.placement;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.StableHash;
import dev.mesh.protocols.directory.Ring;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * A distributed hash table: a task's id belongs to one of {@link #SHARDS} shards, and the peer that
 * hosts the shard owns the task. If the owner is busy, the task waits.
 *
 * <p>While no candidate hosts the shard, the owner is the first candidate after the shard on the
 * ring. Shards are allocated by the same rule ({@link #home}), so the tasks of a failed peer go at
 * once to the peer that will get its shards.
 */
public final class HashPlacement implements PlacementRule {
  /** The number of shards. A constant of the protocol: it must be equal at all peers. */
  public static final int SHARDS = 128;

  private final Ring ring;

  public HashPlacement(Ring ring) {
    this.ring = ring;
  }

  /** Returns the shard of a task's id, from 0 to {@link #SHARDS} - 1. */
  public static int shardOf(String id) {
    return (int) Long.remainderUnsigned(StableHash.of("shard", id), SHARDS);
  }

  @Override
  public <B extends Bidder> Optional<B> choose(String taskId, List<Candidate<B>> candidates) {
    return owner(taskId, candidates).filter(Bidder::hasRoom);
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

  /** Returns the peer that should host a shard: the first eligible peer after it on the ring. */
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
