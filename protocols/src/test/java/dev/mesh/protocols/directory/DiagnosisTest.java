package dev.mesh.protocols.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.protocols.directory.Diagnosis.GroupCheck;
import dev.mesh.protocols.directory.Diagnosis.PeerCheck;
import dev.mesh.protocols.directory.Diagnosis.Status;
import dev.mesh.protocols.directory.Directory.GroupEntry;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.directory.Directory.PeerStatus;
import dev.mesh.protocols.raft.log.Membership;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class DiagnosisTest {
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");
  private static final PeerId C = new PeerId("c");
  private static final GroupId ONE = new GroupId(1);
  private static final PeerCheck FINE = new PeerCheck(Optional.empty(), List.of());

  private final Map<PeerId, PeerStatus> states =
      new TreeMap<>(Map.of(A, PeerStatus.ACTIVE, B, PeerStatus.ACTIVE, C, PeerStatus.ACTIVE));
  private final Map<PeerId, PeerCheck> checks = new HashMap<>(Map.of(A, FINE, B, FINE, C, FINE));
  private Optional<PeerId> leader = Optional.of(A);
  private Set<PeerId> upToDate = Set.of(A, B, C);
  private Set<PeerId> unreadable = Set.of();

  private Diagnosis diagnosis() {
    TreeMap<PeerId, PeerEntry> peers = new TreeMap<>();
    states.forEach((peer, state) -> peers.put(peer, new PeerEntry("host:1", "zone", state)));
    GroupEntry entry = new GroupEntry("", Membership.of(List.of(A, B, C)), 1);
    Directory directory =
        new Directory(1, 1, peers, new TreeMap<>(Map.of(GroupId.META, entry, ONE, entry)));
    Set<PeerId> voters = Set.of(A, B, C);
    return Diagnosis.of(
        directory,
        checks,
        List.of(
            new GroupCheck(GroupId.META, Optional.of(A), voters, upToDate, Set.of(), false),
            new GroupCheck(ONE, leader, voters, upToDate, unreadable, false)));
  }

  private static String text(List<Finding> findings) {
    return findings.toString();
  }

  @Test
  void reportsAHealthyMeshFromWhichOnePeerMayBeStopped() {
    Diagnosis diagnosis = diagnosis();
    assertEquals(Status.HEALTHY, diagnosis.status());
    assertEquals(List.of(), diagnosis.problems());
    assertEquals(Optional.empty(), diagnosis.stopRisk());
  }

  @Test
  void warnsAgainstStoppingTheOnlyPeer() {
    states.keySet().retainAll(Set.of(A));
    assertEquals(Optional.of("it is the only peer"), diagnosis().stopRisk());
  }

  @Test
  void reportsAMissingPeerAndWarnsAgainstStoppingAnother() {
    checks.remove(C);
    upToDate = Set.of(A, B);
    Diagnosis diagnosis = diagnosis();
    assertEquals(Status.DEGRADED, diagnosis.status());
    assertTrue(text(diagnosis.problems()).contains("c does not answer"));
    assertTrue(text(diagnosis.problems()).contains("mesh leave c"));
    assertTrue(
        text(diagnosis.problems()).contains("Raft groups 0, 1 have too few complete copies"));
    assertEquals(Optional.of("1 of 3 peers would be left, and 2 are needed"), diagnosis.stopRisk());
  }

  @Test
  void reportsThatTheMajorityIsLost() {
    checks.remove(B);
    checks.remove(C);
    Diagnosis diagnosis = diagnosis();
    assertEquals(Status.NO_QUORUM, diagnosis.status());
    assertTrue(text(diagnosis.problems()).contains("mesh forget b"));
  }

  @Test
  void reportsAGroupWithoutLeaderAndItsMissingPeers() {
    leader = Optional.empty();
    assertTrue(text(diagnosis().problems()).contains("Raft group 1 has no leader"));
    assertTrue(text(diagnosis().problems()).contains("wait a few seconds for the election"));
    assertTrue(text(diagnosis().problems()).contains("register the machine"));
    checks.remove(C);
    assertTrue(text(diagnosis().problems()).contains("remedy=start c]"));
    assertEquals(Status.DEGRADED, diagnosis().status());
    assertTrue(diagnosis().stopRisk().isPresent());
  }

  @Test
  void saysHowToSaveAGroupWithoutAMajorityOfReadableCopies() {
    unreadable = Set.of(B, C);
    leader = Optional.empty();
    String problems = text(diagnosis().problems());
    assertTrue(problems.contains("Raft group 1 has no majority of readable copies"), problems);
    assertTrue(problems.contains("stop b c; then at another peer: mesh forget b c"), problems);
    assertFalse(problems.contains("wait a few seconds for the election"), problems);
  }

  @Test
  void warnsAgainstStoppingAPeerWhileAReplicaCatchesUp() {
    upToDate = Set.of(A, B);
    assertEquals(
        Optional.of("Raft group 0 would have 1 of 3 copies left, and needs 2"),
        diagnosis().stopRisk());
  }

  @Test
  void includesTheProblemsAndWarningsThatPeersReport() {
    Finding readOnly = new Finding("b is read-only", "look at its network");
    Finding full = new Finding("the disk of b is 90% full", "make room");
    checks.put(B, new PeerCheck(Optional.of(readOnly), List.of(full)));
    Diagnosis diagnosis = diagnosis();
    assertEquals(List.of(readOnly), diagnosis.problems());
    assertEquals(List.of(full), diagnosis.warnings());
    assertEquals(Optional.of("b is read-only"), diagnosis.stopRisk());
    checks.put(B, new PeerCheck(Optional.empty(), List.of(full)));
    assertEquals(Status.HEALTHY, diagnosis().status());
  }

  @Test
  void reportsDrainingAndLeavingPeers() {
    states.put(B, PeerStatus.DRAINING);
    states.put(C, PeerStatus.LEAVING);
    String problems = text(diagnosis().problems());
    assertTrue(problems.contains("mesh drain --undo b"), problems);
    assertTrue(problems.contains("c leaves the mesh and still holds 2 Raft groups"), problems);
  }

  @Test
  void reportsAPeerThatIsNotRegisteredAndDoesNotCountIt() {
    checks.put(new PeerId("d"), FINE);
    assertEquals(Status.DEGRADED, diagnosis().status());
    assertTrue(text(diagnosis().problems()).contains("d is not registered"));
    checks.remove(B);
    checks.remove(C);
    assertEquals(Status.NO_QUORUM, diagnosis().status());
  }
}
