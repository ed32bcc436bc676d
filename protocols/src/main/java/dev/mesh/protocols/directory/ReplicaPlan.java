package dev.mesh.protocols.directory;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Quorum;
import dev.mesh.protocols.directory.Directory.GroupEntry;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.directory.Directory.PeerStatus;
import dev.mesh.protocols.raft.log.Membership;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Moves replicas when peers join, leave or are lost. It computes the next step of every group from
 * the current state alone, so a new leader of group 0 can continue where the previous one stopped.
 *
 * <p>The rules, and where they are:
 *
 * <ul>
 *   <li><b>Which peers should hold a group</b> ({@link #targetReplicas}): the {@link Ring} or the
 *       {@link LedgerPlacement} decides. A lost peer (unreachable for a long time) keeps its
 *       replica until another peer can take the replica over, so that any majority of the
 *       registered peers has all data. A short absence moves nothing.
 *   <li><b>Copy first, then remove</b> ({@code step}). A move does not reduce the number of copies,
 *       with one exception: a leaving peer does not wait for a target peer that is unreachable.
 *   <li><b>One change at a time</b> in each group, and a limited number of concurrent copy
 *       operations in the whole mesh ({@link #steps}), because copying loads the disks and the
 *       network.
 *   <li><b>Never lose the quorum</b> ({@code ifQuorumRemains}). After a step, a majority of the
 *       voters must be reachable and up to date.
 *   <li><b>A leader transfers the leadership</b> before its replica is removed ({@code shrink}).
 *   <li><b>Which peer should lead</b> ({@code step}): the {@link LeaderRanking} decides. A slow or
 *       unsteady leader hands over before any other step. A doubtful peer takes over only from a
 *       leader that must leave the group.
 * </ul>
 *
 * <p>Immutable.
 */
public final class ReplicaPlan {
  private final Directory directory;

  /** The peers that should hold replicas and are not lost. */
  private final Ring ring;

  /** The peers that should hold replicas but are lost. */
  private final Ring lostRing;

  private final Map<GroupId, List<PeerId>> ledgers;
  private final Set<PeerId> reachable;
  private final Set<PeerId> lost;
  private final Set<PeerId> doubtful;
  private final int maxCopies;

  /** Creates a plan for a mesh without doubtful peers. */
  public ReplicaPlan(Directory directory, Set<PeerId> reachable, Set<PeerId> lost, int maxCopies) {
    this(directory, reachable, lost, Set.of(), maxCopies);
  }

  /**
   * Creates a plan for the current state of the mesh.
   *
   * @param reachable the peers that can be reached now
   * @param lost the registered peers that have been unreachable for a long time. Group members that
   *     are not registered count as lost, too
   * @param doubtful the peers whose latest round trips were long
   * @param maxCopies the number of groups that may be copied at the same time, 1 or more
   */
  public ReplicaPlan(
      Directory directory,
      Set<PeerId> reachable,
      Set<PeerId> lost,
      Set<PeerId> doubtful,
      int maxCopies) {
    if (maxCopies < 1) {
      throw new IllegalArgumentException(
          "a replica plan allows %d copies at a time; allow 1 or more".formatted(maxCopies));
    }
    this.directory = directory;
    this.reachable =
        reachable.stream()
            .filter(directory.peers().keySet()::contains)
            .collect(Collectors.toUnmodifiableSet());
    this.lost = Set.copyOf(lost);
    this.doubtful = Set.copyOf(doubtful);
    this.maxCopies = maxCopies;
    SortedMap<PeerId, String> present = directory.ringZones();
    SortedMap<PeerId, String> missing = new TreeMap<>(present);
    present.keySet().removeAll(lost);
    missing.keySet().retainAll(lost);
    this.ring = Ring.of(present);
    this.lostRing = Ring.of(missing);
    this.ledgers = LedgerPlacement.of(directory, ring);
  }

  /**
   * Returns the peers that should hold {@code group}, in the order of the placement. Witnesses
   * ({@link Directory#WITNESS_ZONE}) come after the other peers. If there are too few other peers,
   * lost peers fill the remaining places, current voters first.
   */
  public List<PeerId> targetReplicas(GroupId group) {
    int count = directory.replicasOf(group, ring.peers().size() + lostRing.peers().size());
    List<PeerId> target =
        new ArrayList<>(ledgers.containsKey(group) ? ledgers.get(group) : onRing(group, count));
    GroupEntry entry = directory.groups().get(group);
    lostRing
        .clockwise(group.toString())
        .filter(peer -> directory.canHold(peer, group))
        .sorted(Comparator.comparing(peer -> entry == null || !entry.members().isVoter(peer)))
        .limit(count - target.size())
        .forEach(target::add);
    return target;
  }

  /** Returns the peers that should take a group over from its leader, best first. */
  public List<PeerId> successorsOf(PeerId leader, GroupId group) {
    return new LeaderRanking(directory, group).successorsOf(leader, targetReplicas(group));
  }

  private List<PeerId> onRing(GroupId group, int count) {
    // Between exactly two zones, the witness breaks the tie, so it keeps its place on the ring.
    long zones =
        directory.ringZones().values().stream()
            .filter(it -> !Directory.isWitness(it))
            .distinct()
            .count();
    boolean breaksTie =
        zones == 2 && ring.peers().stream().allMatch(peer -> directory.canHold(peer, group));
    return ring.successors(group.toString(), breaksTie ? count : ring.peers().size()).stream()
        .filter(peer -> directory.canHold(peer, group))
        .sorted(Comparator.comparing(this::isWitness))
        .limit(count)
        .toList();
  }

  /**
   * Returns the next step of each group that needs one.
   *
   * @param statuses the statuses that the leaders report; a group without a status gets no step
   * @param paused the groups that must not be changed now
   */
  public SortedMap<GroupId, ReplicaStep> steps(
      Map<GroupId, GroupStatus> statuses, Set<GroupId> paused) {
    long copies = statuses.values().stream().filter(this::isCopying).count();
    SortedMap<GroupId, ReplicaStep> steps = new TreeMap<>();
    for (GroupStatus status : new TreeMap<>(statuses).values()) {
      Optional<ReplicaStep> step =
          paused.contains(status.group()) ? Optional.empty() : step(status);
      boolean startsCopy = step.filter(ReplicaStep.AddLearner.class::isInstance).isPresent();
      if (!startsCopy || copies < maxCopies) {
        step.ifPresent(next -> steps.put(status.group(), next));
        copies += startsCopy ? 1 : 0;
      }
    }
    return steps;
  }

  /**
   * Returns whether a replica is being copied. An unreachable learner does not count, because it
   * causes no load.
   */
  private boolean isCopying(GroupStatus status) {
    return status.members().learners().stream().anyMatch(reachable::contains);
  }

  /**
   * Returns the leaving peers that no longer hold any replica and can be removed from the registry.
   *
   * <p>A peer that is not lost stays until every group has reported: a silent group may have
   * members that are not recorded yet, and may need this peer. A lost peer cannot help such a
   * group, so it only stays while it is a recorded member.
   */
  public SortedSet<PeerId> removable(Map<GroupId, GroupStatus> statuses) {
    SortedSet<PeerId> removable = new TreeSet<>();
    boolean allReported = statuses.keySet().containsAll(directory.groups().keySet());
    for (PeerId peer : directory.peers().keySet()) {
      boolean mayGo = isLeaving(peer) && (allReported || lost.contains(peer));
      if (mayGo && directory.groupsOf(peer).isEmpty() && !isMember(peer, statuses)) {
        removable.add(peer);
      }
    }
    return removable;
  }

  private static boolean isMember(PeerId peer, Map<GroupId, GroupStatus> statuses) {
    return statuses.values().stream().anyMatch(status -> status.members().isMember(peer));
  }

  private Optional<ReplicaStep> step(GroupStatus status) {
    List<PeerId> target = targetReplicas(status.group());
    if (!status.configuration().committed() || target.isEmpty()) {
      return Optional.empty();
    }
    LeaderRanking ranking = new LeaderRanking(directory, status.group());
    PeerId leader = status.replica();
    Membership members = status.members();
    if (members.learners().isEmpty() && Set.copyOf(members.voters()).equals(Set.copyOf(target))) {
      return transferLeadership(status, trusted(ranking.successorsOf(leader, target), ranking));
    }
    Optional<ReplicaStep> toBetter =
        transferLeadership(status, trusted(ranking.betterThan(leader, target), ranking));
    if (toBetter.isPresent() && ranking.of(leader) == LeaderRanking.Rank.AVOIDED) {
      return toBetter;
    }
    // A new leader would begin a copy again.
    return changeMembers(status, target).or(() -> toBetter.filter(any -> !isCopying(status)));
  }

  private List<PeerId> trusted(List<PeerId> peers, LeaderRanking ranking) {
    return peers.stream()
        .filter(peer -> !doubtful.contains(peer) || ranking.isPinnedDespiteWeakness(peer))
        .toList();
  }

  private Optional<ReplicaStep> changeMembers(GroupStatus status, List<PeerId> target) {
    Membership members = status.members();
    Optional<PeerId> unwantedLearner =
        members.learners().stream().filter(learner -> !target.contains(learner)).findFirst();
    if (unwantedLearner.isPresent()) {
      return unwantedLearner.map(ReplicaStep.RemoveLearner::new);
    }
    if (isCopying(status)) {
      return finishCopy(status, target);
    }
    if (!members.voters().containsAll(target)) {
      return target.stream()
          .filter(peer -> !members.isVoter(peer) && reachable.contains(peer))
          .findFirst()
          .<ReplicaStep>map(ReplicaStep.AddLearner::new)
          .or(() -> shrink(status, target, this::isLeaving));
    }
    return shrink(status, target, voter -> !target.contains(voter));
  }

  private boolean isWitness(PeerId peer) {
    PeerEntry entry = directory.peers().get(peer);
    return entry != null && Directory.isWitness(entry.zone());
  }

  private boolean isLost(PeerId peer) {
    return lost.contains(peer) || !directory.peers().containsKey(peer);
  }

  private boolean isLeaving(PeerId peer) {
    PeerEntry entry = directory.peers().get(peer);
    return entry != null && entry.state() == PeerStatus.LEAVING;
  }

  /**
   * Promotes a learner that has caught up. If there is a lost voter, it is removed first: with both
   * the lost voter and the new one, the group would need one more reachable voter for its majority.
   */
  private Optional<ReplicaStep> finishCopy(GroupStatus status, List<PeerId> target) {
    Membership members = status.members();
    Optional<PeerId> ready =
        members.learners().stream()
            .filter(learner -> status.isCaughtUp(learner) && reachable.contains(learner))
            .findFirst();
    if (ready.isEmpty()) {
      return Optional.empty();
    }
    return members.voters().stream()
        .filter(voter -> isLost(voter) && !target.contains(voter))
        .filter(voter -> !voter.equals(status.replica()))
        .findFirst()
        .<ReplicaStep.Reconfigure>map(ReplicaStep.RemoveVoter::new)
        .or(() -> ready.map(ReplicaStep.Promote::new))
        .flatMap(step -> ifQuorumRemains(step, status));
  }

  /**
   * Removes a surplus voter: lost voters first, and the leader last, after it has transferred the
   * leadership.
   */
  private Optional<ReplicaStep> shrink(
      GroupStatus status, List<PeerId> target, Predicate<PeerId> isSurplus) {
    LeaderRanking ranking = new LeaderRanking(directory, status.group());
    List<PeerId> ranked = ranking.sorted(target);
    return status.members().voters().stream()
        .filter(isSurplus)
        .min(
            Comparator.comparing((PeerId voter) -> voter.equals(status.replica()))
                .thenComparing(voter -> !isLost(voter)))
        .flatMap(voter ->
            voter.equals(status.replica())
                ? transferLeadership(status, trusted(ranked, ranking))
                    .or(() -> transferLeadership(status, ranked))
                : ifQuorumRemains(new ReplicaStep.RemoveVoter(voter), status));
  }

  /**
   * Transfers the leadership to the first voter among the candidates that is reachable, has caught
   * up and is not the current leader.
   */
  private Optional<ReplicaStep> transferLeadership(GroupStatus status, List<PeerId> candidates) {
    return candidates.stream()
        .filter(peer -> status.isCaughtUp(peer) && reachable.contains(peer))
        .filter(peer -> status.members().isVoter(peer) && !peer.equals(status.replica()))
        .findFirst()
        .map(ReplicaStep.TransferLeadership::new);
  }

  /**
   * Returns the step if a majority of the resulting voters is reachable and up to date; empty
   * otherwise.
   */
  private Optional<ReplicaStep> ifQuorumRemains(ReplicaStep.Reconfigure step, GroupStatus status) {
    List<PeerId> voters = step.after(status.members()).voters();
    int upToDate =
        (int)
            voters.stream()
                .filter(reachable::contains)
                .filter(voter -> voter.equals(status.replica()) || status.isCaughtUp(voter))
                .count();
    return Quorum.isMajority(upToDate, voters.size()) ? Optional.of(step) : Optional.empty();
  }
}
