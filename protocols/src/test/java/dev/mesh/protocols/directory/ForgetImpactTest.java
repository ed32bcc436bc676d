package dev.mesh.protocols.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory.GroupEntry;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.directory.Directory.PeerStatus;
import dev.mesh.protocols.raft.log.Membership;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ForgetImpactTest {
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");
  private static final PeerId C = new PeerId("c");
  private static final GroupId ONE = new GroupId(1);
  private static final GroupId TWO = new GroupId(2);
  private static final PeerEntry THERE = new PeerEntry("host:1", "zone", PeerStatus.ACTIVE);

  private static final Directory DIRECTORY =
      new Directory(
          1,
          2,
          new TreeMap<>(Map.of(A, THERE, B, THERE, C, THERE)),
          new TreeMap<>(Map.of(GroupId.META, held(A, B, C), ONE, held(A), TWO, held(B, C))));

  private static GroupEntry held(PeerId... voters) {
    return new GroupEntry("", Membership.of(List.of(voters)), 3);
  }

  @Test
  void listsIncompleteAndEmptyGroups() {
    assertEquals(
        new ForgetImpact(List.of(GroupId.META), List.of(TWO)),
        ForgetImpact.of(DIRECTORY, List.of(B, C)));
    assertEquals(new ForgetImpact(List.of(TWO), List.of()), ForgetImpact.of(DIRECTORY, List.of(C)));
  }

  @Test
  void refusesToForgetRunningPeersAndWhileAMajorityRuns() {
    assertEquals(
        Optional.empty(), ForgetImpact.refusalReason(DIRECTORY, A, Set.of(B, C), Set.of()));
    assertRefused("[b] is still running", A, Set.of(B, C), Set.of(B));
    assertRefused("[a] is still running", A, Set.of(A, C), Set.of());
    assertRefused("2 of 3 peers are running", A, Set.of(C), Set.of(B));
  }

  @Test
  void refusesToForgetAllReplicasOfTheDirectory() {
    TreeMap<GroupId, GroupEntry> groups = new TreeMap<>(DIRECTORY.groups());
    groups.put(GroupId.META, held(B, C));
    Directory elsewhere = new Directory(1, 2, DIRECTORY.peers(), groups);
    assertTrue(
        ForgetImpact.refusalReason(elsewhere, A, Set.of(B, C), Set.of())
            .orElseThrow()
            .contains("no peer besides [b, c] holds Raft group 0"));
  }

  private static void assertRefused(
      String why, PeerId self, Set<PeerId> forgotten, Set<PeerId> answering) {
    String objection = ForgetImpact.refusalReason(DIRECTORY, self, forgotten, answering).orElse("");
    assertTrue(objection.contains(why), objection);
  }
}
