package dev.mesh.protocols.directory;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.leaders.LeaderPolicy;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Orders the peers of one group by how well each would lead it; see {@link Rank}. */
record LeaderRanking(Directory directory, GroupId group) {
  /** The ranks, best first. Between peers of one rank, the placement's order decides. */
  enum Rank {
    /** An operator has transferred the group to this peer. */
    PINNED,
    IN_PREFERRED_ZONE,
    ORDINARY,
    DRAINED,
    /** The peer is slow or unsteady. */
    AVOIDED,
    WITNESS
  }

  Rank of(PeerId peer) {
    LeaderPolicy policy = directory.leaders();
    LeaderPolicy.Pin pin = policy.pins().get(group);
    Optional<String> zone = Optional.ofNullable(directory.peers().get(peer)).map(PeerEntry::zone);
    if (pin != null && pin.peer().equals(peer) && !policy.isSuspended(pin, directory::isDrained)) {
      return Rank.PINNED;
    } else if (zone.filter(Directory::isWitness).isPresent()) {
      return Rank.WITNESS;
    } else if (policy.avoided().containsKey(peer)) {
      return Rank.AVOIDED;
    } else if (directory.isDrainedOfLeaders(peer)) {
      return Rank.DRAINED;
    }
    return zone.isPresent() && zone.equals(policy.preferredZone())
        ? Rank.IN_PREFERRED_ZONE
        : Rank.ORDINARY;
  }

  /** Returns whether an operator has chosen a peer although it was avoided. */
  boolean isPinnedDespiteWeakness(PeerId peer) {
    return of(peer) == Rank.PINNED && directory.leaders().avoided().containsKey(peer);
  }

  /** Returns the peers of a placement, best first. */
  List<PeerId> sorted(List<PeerId> placement) {
    return placement.stream().sorted(Comparator.comparing(this::of)).toList();
  }

  /** Returns the peers that have a better rank than {@code leader}, best first. */
  List<PeerId> betterThan(PeerId leader, List<PeerId> placement) {
    return sorted(placement).stream().filter(peer -> of(peer).compareTo(of(leader)) < 0).toList();
  }

  /**
   * Returns the peers that should take over from {@code leader}, best first: those with a better
   * rank, or else the first of all, which spreads the leaders over the peers.
   */
  List<PeerId> successorsOf(PeerId leader, List<PeerId> placement) {
    List<PeerId> better = betterThan(leader, placement);
    return better.isEmpty()
        ? sorted(placement).stream()
            .limit(1)
            .filter(first -> !first.equals(leader) && of(first) != Rank.WITNESS)
            .toList()
        : better;
  }
}
