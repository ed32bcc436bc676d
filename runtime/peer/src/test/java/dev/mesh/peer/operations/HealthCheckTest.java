package dev.mesh.peer.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.groups.admin.GroupOverview;
import dev.mesh.groups.admin.GroupOverview.Member;
import dev.mesh.groups.admin.GroupOverview.MemberRole;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis;
import dev.mesh.protocols.directory.Diagnosis.GroupCheck;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

class HealthCheckTest {
  private static final OptionalLong NONE = OptionalLong.empty();

  @Test
  void doesNotCountAnUnreadableReplicaAsACompleteCopy() {
    PeerId intact = new PeerId("intact");
    PeerId damaged = new PeerId("damaged");
    List<Member> members =
        List.of(member(intact, MemberRole.FOLLOWER), member(damaged, MemberRole.UNREADABLE));
    GroupCheck check =
        HealthCheck.check(
            new GroupOverview(
                new GroupId(1), "", members, Optional.empty(), NONE, NONE, NONE, NONE));
    assertEquals(Set.of(intact, damaged), check.voters());
    assertEquals(Set.of(intact), check.upToDate());
    assertEquals(Set.of(damaged), check.unreadable());
  }

  @Test
  void tellsOperatorsToUpgradeAStoppedReplicaAndNotToGiveItUp() {
    Optional<MemberRole> role = Optional.of(MemberRole.UNREADABLE);
    Optional<String> reason = Optional.of("it cannot read entry 7");
    Member old = new Member(new PeerId("old"), role, true, true, NONE, NONE, NONE, reason);
    GroupOverview group =
        new GroupOverview(
            new GroupId(1), "", List.of(old), Optional.empty(), NONE, NONE, NONE, NONE);
    assertEquals(Set.of(), HealthCheck.check(group).unreadable());
    assertEquals(Set.of(), HealthCheck.check(group).upToDate());

    Diagnosis healthy =
        new Diagnosis(Diagnosis.Status.HEALTHY, List.of(), List.of(), Optional.empty(), Map.of());
    Diagnosis found = StoppedReplicas.addTo(healthy, List.of(group));
    assertEquals(Diagnosis.Status.DEGRADED, found.status());
    assertEquals(
        "old has stopped its replica of Raft group 1: it cannot read entry 7",
        found.problems().get(0).what());
  }

  private static Member member(PeerId peer, MemberRole role) {
    return new Member(peer, Optional.of(role), true, true, NONE, NONE, NONE, Optional.empty());
  }
}
