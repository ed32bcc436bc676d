package dev.mesh.groups.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.groups.admin.GroupOverview.Member;
import dev.mesh.groups.admin.GroupOverview.MemberRole;
import dev.mesh.groups.calls.GroupCall;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.directory.ReplicaStop;
import dev.mesh.protocols.raft.FollowerStatus;
import dev.mesh.protocols.raft.Role;
import dev.mesh.protocols.raft.log.Membership;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class GroupOverviewTest {
  private static final GroupId GROUP = new GroupId(3);
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");
  private static final PeerId C = new PeerId("c");
  private static final Membership FIRST = Membership.of(List.of(A, B));
  private static final Membership SECOND = new Membership(List.of(A, B), List.of(C));

  private static GroupStatus status(
      PeerId self,
      Role role,
      long term,
      long applied,
      Membership members,
      Map<PeerId, Long> match) {
    Map<PeerId, FollowerStatus> followers = new HashMap<>();
    match.forEach((peer, index) -> followers.put(peer, new FollowerStatus(index, 0, true, true)));
    return new GroupStatus(
        GROUP,
        self,
        role,
        term,
        Optional.empty(),
        new GroupStatus.LogStatus(applied, applied, applied + 2),
        new GroupStatus.Configuration(members, 0, true),
        followers);
  }

  private static GroupOverview of(GroupStatus... answers) {
    return GroupOverview.of(
        GROUP,
        "",
        FIRST,
        Arrays.stream(answers).map(status -> GroupCall.ReplicaStatus.running(status)).toList());
  }

  @Test
  void showsTheMembersAsTheLeaderKnowsThem() {
    GroupOverview group =
        of(
            status(A, Role.LEADER, 2, 10, SECOND, Map.of(B, 12L, C, 4L)),
            status(C, Role.FOLLOWER, 2, 3, FIRST, Map.of()));
    assertEquals(Optional.of(A), group.leader());
    assertEquals(OptionalLong.of(2), group.term());
    assertEquals(OptionalLong.of(10), group.applied());
    assertEquals(OptionalLong.of(8), group.lag());
    assertEquals(
        List.of(
            member(A, MemberRole.LEADER, true, 12, OptionalLong.of(10), 0),
            member(B, MemberRole.FOLLOWER, false, 12, OptionalLong.empty(), 0),
            member(C, MemberRole.LEARNER, true, 4, OptionalLong.of(3), 8)),
        group.members());
  }

  private static Member member(
      PeerId peer, MemberRole role, boolean reachable, long match, OptionalLong applied, long lag) {
    return new Member(
        peer,
        Optional.of(role),
        role != MemberRole.LEARNER,
        reachable,
        OptionalLong.of(match),
        applied,
        OptionalLong.of(lag),
        Optional.empty(),
        Optional.of(new FollowerStatus(match, 0, true, true))
            .filter(any -> role != MemberRole.LEADER));
  }

  @Test
  void ignoresALeaderOfAnEarlierTerm() {
    GroupOverview group =
        of(
            status(A, Role.LEADER, 2, 10, SECOND, Map.of(B, 12L, C, 4L)),
            status(B, Role.CANDIDATE, 3, 9, FIRST, Map.of()));
    assertEquals(Optional.empty(), group.leader());
    assertEquals(OptionalLong.of(3), group.term());
    assertEquals(OptionalLong.of(10), group.commit());
    assertEquals(OptionalLong.empty(), group.applied());
    assertEquals(OptionalLong.empty(), group.lag());
    assertEquals(List.of(A, B), group.members().stream().map(Member::peer).toList());
  }

  @Test
  void showsAReplicaThatCannotBeRead() {
    GroupOverview group =
        GroupOverview.of(
            GROUP,
            "",
            FIRST,
            List.of(
                new GroupCall.ReplicaStatus(
                    B, Optional.empty(), Optional.empty(), Optional.empty())));
    Member unreadable = group.members().get(1);
    assertEquals(Optional.of(MemberRole.UNREADABLE), unreadable.role());
    assertEquals(
        ReplicaStop.Cause.UNKNOWN,
        unreadable.stop().orElseThrow().cause(),
        "an older build has answered");
    assertTrue(unreadable.reachable());
  }

  @Test
  void showsOnlyTheMembersIfNoReplicaAnswers() {
    GroupOverview group = of();
    assertEquals(OptionalLong.empty(), group.term());
    assertEquals(OptionalLong.empty(), group.commit());
    assertEquals(2, group.members().size());
    for (Member member : group.members()) {
      assertEquals(Optional.empty(), member.role());
      assertFalse(member.reachable());
    }
  }
}
