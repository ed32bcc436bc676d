package dev.mesh.protocols.tasks.caller;

import dev.mesh.protocols.PeerId;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The leader of the ledger, as far as this peer knows it, and the Raft term in which it leads. Not
 * thread-safe.
 */
public final class KnownLeader {
  private Optional<PeerId> leader = Optional.empty();
  private long term;

  /** The leader that another peer has named, which is tried next. */
  private Optional<PeerId> named = Optional.empty();

  private int tried;

  public Optional<PeerId> get() {
    return leader;
  }

  public boolean is(PeerId peer) {
    return leader.filter(peer::equals).isPresent();
  }

  /**
   * Records the leader of a term, and returns whether the known leader or term has changed. A new
   * term matters even if the same peer leads, because the leader does not keep the calls and
   * reports of an earlier term.
   */
  public boolean update(PeerId latest, long latestTerm) {
    if (isOutdated(latestTerm) || (latestTerm == term && is(latest))) {
      return false;
    }
    leader = Optional.of(latest);
    term = latestTerm;
    return true;
  }

  /**
   * Returns whether a leader of a later term than {@code other} is known. Messages from an earlier
   * leader can arrive late, when a link is repaired, and must be ignored.
   */
  public boolean isOutdated(long other) {
    return other < term;
  }

  /** Records that a peer does not lead, and which peer it names as the leader. */
  public void deniedBy(PeerId peer, Optional<PeerId> other) {
    if (is(peer)) {
      leader = Optional.empty();
      named = other.filter(it -> !it.equals(peer));
    }
  }

  /**
   * Guesses another leader if none is known, or if the known leader is not live and {@code self}
   * has no replica that would report the next one. Returns whether there is a new peer to try.
   *
   * @param members the peers with a replica of the ledger
   */
  public boolean seek(PeerId self, List<PeerId> members, Set<PeerId> live) {
    boolean mustSeek =
        leader.isEmpty() || (!members.contains(self) && !live.contains(leader.get()));
    return mustSeek && tryNext(members.stream().filter(live::contains).toList());
  }

  /**
   * Guesses the next leader: the peer that was named in {@link #deniedBy}, or else each member in
   * turn. Returns whether there is a peer to try.
   */
  boolean tryNext(List<PeerId> members) {
    Optional<PeerId> next = named;
    named = Optional.empty();
    if (next.isEmpty() && !members.isEmpty()) {
      tried++;
      next = Optional.of(members.get(tried % members.size()));
    }
    leader = next.or(() -> leader);
    return next.isPresent();
  }
}
