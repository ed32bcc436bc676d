package dev.mesh.protocols.directory;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Quorum;
import dev.mesh.protocols.directory.Directory.GroupEntry;
import dev.mesh.protocols.directory.Directory.PeerStatus;
import dev.mesh.protocols.raft.log.Membership;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Tells a leaving peer whether waiting still helps. A leaving peer waits until other peers have
 * taken over its replicas. That never happens if too many of the others have failed; the peer then
 * stops, but stays registered.
 *
 * <p>The answer agrees with what {@link ReplicaPlan} will do, provided that no peer joins, fails or
 * returns in the meantime.
 */
public final class DecommissionProgress {
  private final Directory directory;
  private final PeerId leavingPeer;
  private final Set<PeerId> reachable;

  private DecommissionProgress(Directory directory, PeerId leavingPeer, Set<PeerId> reachable) {
    this.directory = directory;
    this.leavingPeer = leavingPeer;
    this.reachable = reachable;
  }

  /**
   * Returns why {@code leavingPeer} cannot hand over any more replicas; empty if it should keep
   * waiting.
   *
   * @param directory the latest directory; the peer is still registered in it
   * @param reachable the peers that {@code leavingPeer} can reach, itself included
   */
  public static Optional<String> stuckReason(
      Directory directory, PeerId leavingPeer, Set<PeerId> reachable) {
    return new DecommissionProgress(directory, leavingPeer, reachable).stuckReason();
  }

  private Optional<String> stuckReason() {
    GroupEntry directoryGroup = directory.groups().get(GroupId.META);
    if (directoryGroup != null && !hasQuorum(directoryGroup.members().voters())) {
      return Optional.of(
          "no majority of %s can be reached, so the mesh cannot record that %s leaves"
              .formatted(directoryGroup.members().voters(), leavingPeer));
    }
    if (directory.peers().get(leavingPeer).state() != PeerStatus.LEAVING) {
      return Optional.empty(); // The mesh has yet to record that the peer leaves.
    }
    List<GroupId> held = directory.groupsOf(leavingPeer);
    if (held.isEmpty()) {
      // The peer is removed once every group has confirmed that the peer is not a member.
      return directory.groups().entrySet().stream()
          .filter(group -> !hasQuorum(group.getValue().members().voters()))
          .findFirst()
          .map(group ->
              "%s has no quorum and cannot confirm that %s holds no replica of it"
                  .formatted(group.getKey(), leavingPeer));
    }
    return held.stream().anyMatch(this::canHandOver)
        ? Optional.empty()
        : Optional.of(
            "%s would lose their quorum without %s, and nobody in reach can take its place"
                .formatted(held, leavingPeer));
  }

  /** Returns whether the leaving peer's replica of {@code group} can be removed or replaced. */
  private boolean canHandOver(GroupId group) {
    Membership members = directory.groups().get(group).members();
    Set<PeerId> otherVoters = new HashSet<>(members.voters());
    otherVoters.remove(leavingPeer);
    boolean canBeRemoved = !members.isVoter(leavingPeer) || hasQuorum(otherVoters);
    return hasQuorum(members.voters()) && (canBeRemoved || canBeReplaced(group, members));
  }

  private boolean canBeReplaced(GroupId group, Membership members) {
    return new ReplicaPlan(directory, reachable, Set.of(), 1)
        .targetReplicas(group).stream()
            .anyMatch(peer -> !members.isVoter(peer) && reachable.contains(peer));
  }

  private boolean hasQuorum(Collection<PeerId> voters) {
    int present = (int) voters.stream().filter(reachable::contains).count();
    return Quorum.isMajority(present, voters.size());
  }
}
