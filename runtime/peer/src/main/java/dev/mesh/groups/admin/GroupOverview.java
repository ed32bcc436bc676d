package dev.mesh.groups.admin;

import dev.mesh.groups.calls.GroupCall.ReplicaStatus;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.directory.ReplicaStop;
import dev.mesh.protocols.raft.FollowerStatus;
import dev.mesh.protocols.raft.Role;
import dev.mesh.protocols.raft.log.Membership;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * A group as operators see it, computed from the statuses that its replicas have sent at about the
 * same time. A value is absent if no replica has reported it. Indexes are those of the group's log.
 *
 * @param name empty for group 0 and for the groups that hold the slices (the partitions of the
 *     journal)
 * @param leader the leader in {@code term}
 * @param term the latest term that a replica has seen
 * @param commit the last entry that is known to be committed
 * @param applied the last entry that the leader's state machine has applied
 * @param lag the number of entries that the slowest member lacks
 */
public record GroupOverview(
    GroupId group,
    String name,
    List<Member> members,
    Optional<PeerId> leader,
    OptionalLong term,
    OptionalLong commit,
    OptionalLong applied,
    OptionalLong lag) {
  public GroupOverview {
    members = List.copyOf(members);
  }

  /**
   * One member of the group.
   *
   * @param reachable whether its replica has answered
   * @param match the last entry of the leader's log that is on the member's disk, as far as the
   *     leader knows
   * @param applied the last entry that the member's state machine has applied
   * @param lag the number of the leader's entries that come after {@code match}
   * @param stop why the replica has stopped, if it has
   * @param follower the leader's view of the member; empty for the leader, and without a leader
   */
  public record Member(
      PeerId peer,
      Optional<MemberRole> role,
      boolean voter,
      boolean reachable,
      OptionalLong match,
      OptionalLong applied,
      OptionalLong lag,
      Optional<ReplicaStop> stop,
      Optional<FollowerStatus> follower) {
    /** Returns whether the member is so far behind its leader that it would hold up a majority. */
    public boolean isBehind() {
      return follower.filter(it -> !it.canTakeOver(it.matchIndex() + lag.orElse(0))).isPresent();
    }
  }

  /** The role of a member in its group. */
  public enum MemberRole {
    LEADER,
    FOLLOWER,
    LEARNER,
    /** The member takes no part in Raft, because its replica cannot be read. */
    UNREADABLE
  }

  /**
   * Combines the answers of a group's replicas.
   *
   * @param known the members to show if no replica has answered
   * @param answers at most one from each replica
   */
  static GroupOverview of(
      GroupId group, String name, Membership known, Collection<ReplicaStatus> answers) {
    Map<PeerId, ReplicaStatus> replicas = new TreeMap<>();
    answers.forEach(answer -> replicas.put(answer.replica(), answer));
    List<GroupStatus> statuses = answers.stream().flatMap(it -> it.status().stream()).toList();
    Optional<GroupStatus> latest =
        statuses.stream().max(Comparator.comparingLong(GroupStatus::term));
    Optional<GroupStatus> leader =
        statuses.stream()
            .filter(it -> it.role() == Role.LEADER && it.term() == latest.orElseThrow().term())
            .findFirst();
    Membership membership = leader.or(() -> latest).map(GroupStatus::members).orElse(known);
    List<Member> members = new ArrayList<>();
    for (List<PeerId> peers : List.of(membership.voters(), membership.learners())) {
      for (PeerId peer : peers) {
        Optional<ReplicaStatus> answer = Optional.ofNullable(replicas.get(peer));
        members.add(member(peer, membership.isVoter(peer), answer, leader));
      }
    }
    return new GroupOverview(
        group,
        name,
        members,
        leader.map(GroupStatus::replica),
        optional(latest.map(GroupStatus::term)),
        statuses.stream().mapToLong(it -> it.log().commitIndex()).max(),
        optional(leader.map(it -> it.log().appliedIndex())),
        members.stream().flatMapToLong(it -> it.lag().stream()).max());
  }

  private static Member member(
      PeerId peer, boolean voter, Optional<ReplicaStatus> answer, Optional<GroupStatus> leader) {
    Optional<GroupStatus> status = answer.flatMap(ReplicaStatus::status);
    if (answer.isPresent() && status.isEmpty()) {
      OptionalLong none = OptionalLong.empty();
      return new Member(
          peer,
          Optional.of(MemberRole.UNREADABLE),
          voter,
          true,
          none,
          none,
          none,
          answer.get().stopOfAnyBuild(),
          Optional.empty());
    }
    Optional<Long> match = leader.flatMap(it -> matchOf(peer, it));
    return new Member(
        peer,
        role(peer, voter, answer.isPresent(), leader),
        voter,
        answer.isPresent(),
        optional(match),
        optional(status.map(it -> it.log().appliedIndex())),
        optional(match.map(index -> leader.orElseThrow().log().lastIndex() - index)),
        Optional.empty(),
        leader.map(it -> it.followers().get(peer)));
  }

  private static Optional<MemberRole> role(
      PeerId peer, boolean voter, boolean reachable, Optional<GroupStatus> leader) {
    if (!voter) {
      return Optional.of(MemberRole.LEARNER);
    } else if (leader.isPresent()) {
      boolean leads = leader.get().replica().equals(peer);
      return Optional.of(leads ? MemberRole.LEADER : MemberRole.FOLLOWER);
    }
    return reachable ? Optional.of(MemberRole.FOLLOWER) : Optional.empty();
  }

  private static Optional<Long> matchOf(PeerId peer, GroupStatus leader) {
    return leader.replica().equals(peer)
        ? Optional.of(leader.log().lastIndex())
        : Optional.ofNullable(leader.followers().get(peer)).map(FollowerStatus::matchIndex);
  }

  private static OptionalLong optional(Optional<Long> value) {
    return value.map(OptionalLong::of).orElse(OptionalLong.empty());
  }
}
