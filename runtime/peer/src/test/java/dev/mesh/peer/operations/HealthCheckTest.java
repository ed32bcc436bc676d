package dev.mesh.peer.operations;

import static dev.mesh.peer.operations.Replicas.A;
import static dev.mesh.peer.operations.Replicas.B;
import static dev.mesh.peer.operations.Replicas.C;
import static dev.mesh.peer.operations.Replicas.LEDGER;
import static dev.mesh.peer.operations.Replicas.MESH;
import static dev.mesh.peer.operations.Replicas.faulty;
import static dev.mesh.peer.operations.Replicas.group;
import static dev.mesh.peer.operations.Replicas.leaderless;
import static dev.mesh.peer.operations.Replicas.running;
import static dev.mesh.peer.operations.Replicas.silent;
import static dev.mesh.peer.operations.Replicas.stopped;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.groups.admin.GroupOverview;
import dev.mesh.groups.admin.GroupOverview.Member;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.directory.Diagnosis;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.protocols.directory.Diagnosis.GroupCheck;
import dev.mesh.protocols.directory.Diagnosis.PeerCheck;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Discard;
import dev.mesh.protocols.directory.LedgerStall;
import dev.mesh.protocols.directory.ReplicaStop;
import dev.mesh.protocols.directory.ReplicaStop.Cause;
import dev.mesh.protocols.raft.FollowerStatus;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class HealthCheckTest {
  private static final GroupOverview LED =
      group(LEDGER, Optional.of(A), running(A, 9), running(B, 9), running(C, 9));

  private static Diagnosis diagnose(Directory mesh, GroupOverview ledger, LedgerStall... stalls) {
    PeerCheck well = new PeerCheck(Optional.empty(), List.of());
    return HealthCheck.diagnose(
        mesh,
        List.of(
            new PeerHealthActor.Answer(A, well, List.of(stalls)),
            new PeerHealthActor.Answer(B, well, List.of()),
            new PeerHealthActor.Answer(C, well, null)),
        List.of(
            group(GroupId.META, Optional.of(A), running(A, 1), running(B, 1), running(C, 1)),
            ledger));
  }

  private static Finding onlyProblem(Diagnosis found) {
    assertEquals(Diagnosis.Status.DEGRADED, found.status());
    assertEquals(1, found.problems().size(), found::toString);
    return found.problems().get(0);
  }

  @Test
  void doesNotCountADamagedReplicaAsACompleteCopy() {
    GroupCheck check =
        HealthCheck.check(
            leaderless(running(A, 1), stopped(B, ReplicaStop.of(Cause.DAMAGE, "a gap"))));

    assertEquals(Set.of(A, B), check.voters());
    assertEquals(Set.of(A), check.upToDate());
    assertEquals(Set.of(B), check.unreadable());
  }

  @Test
  void tellsOperatorsToUpgradeAReplicaThatCannotReadAnEntry() {
    ReplicaStop stop = ReplicaStop.of(Cause.UNREADABLE_ENTRY, "it cannot read entry 7");

    Diagnosis found =
        diagnose(
            MESH, group(LEDGER, Optional.of(A), running(A, 9), running(B, 9), stopped(C, stop)));

    assertEquals(
        "c has stopped its replica of Raft group 2: it cannot read entry 7",
        onlyProblem(found).what());
    assertEquals(Map.of(), found.stalls());
  }

  @Test
  void blamesTheProgramAndNamesTheTask() {
    Diagnosis found = diagnose(MESH, leaderless(faulty(A, 7), faulty(B, 7), running(C, 6)));

    assertEquals(
        new Finding(
            "a and b have stopped their replicas of Raft group 2: the program is at fault, and the data is sound; a rule has failed at entry 7 on task 't' (an error)",
            "keep all data folders, and report the error in the log; restart with a corrected build, or let that task fail so that all others go on: mesh discard t"),
        onlyProblem(found));
    assertEquals(Map.of(0, onlyProblem(found)), found.stalls());
  }

  @Test
  void advisesADiscardOnlyWhereItCanHelp() {
    GroupOverview stuck = leaderless(faulty(A, 7), faulty(B, 7), running(C, 6));
    Directory discarded = MESH.next(List.of(new Discard(LEDGER, 7, "t")));

    assertTrue(
        onlyProblem(diagnose(MESH.startingAt(1), stuck)).remedy().contains("feature level 2"));
    assertFalse(onlyProblem(diagnose(discarded, stuck)).remedy().contains("discard"));
    assertTrue(
        onlyProblem(diagnose(MESH, leaderless(faulty(A, 7), faulty(B, 7), running(C, 7))))
            .remedy()
            .endsWith("restart a and b with their build"));
  }

  @ParameterizedTest
  @EnumSource(
      names = {"DAMAGE", "NO_ROOM"},
      mode = EnumSource.Mode.EXCLUDE)
  void neverAdvisesGivingUpSoundData(Cause cause) {
    ReplicaStop stop = ReplicaStop.of(cause, "why");

    Diagnosis found =
        diagnose(MESH, leaderless(stopped(A, stop), stopped(B, stop), stopped(C, stop)));

    assertEquals(Diagnosis.Status.DEGRADED, found.status());
    for (Finding problem : found.problems()) {
      assertTrue(problem.remedy().matches(".*keep (all|its) data folder.*"), problem::toString);
    }
  }

  @Test
  void prefersTheLeadersReportOfAStall() {
    LedgerStall ofCaller = new LedgerStall(A, 0, LedgerStall.Cause.NO_ANSWER, 40, "");
    LedgerStall ofLeader = new LedgerStall(A, 0, LedgerStall.Cause.NO_ROOM, 31, "the disk is full");

    assertEquals(Diagnosis.Status.HEALTHY, diagnose(MESH, LED).status());
    assertEquals(ofCaller.finding(), onlyProblem(diagnose(MESH, LED, ofCaller)));
    assertEquals(Map.of(0, ofLeader.finding()), diagnose(MESH, LED, ofCaller, ofLeader).stalls());
  }

  @Test
  void reportsNoStallThatALackOfPeersExplains() {
    LedgerStall stall = new LedgerStall(A, 0, LedgerStall.Cause.NO_ANSWER, 40, "");

    assertEquals(
        Map.of(), diagnose(MESH, leaderless(running(A, 9), silent(B), silent(C)), stall).stalls());
    assertEquals(
        Set.of(0),
        diagnose(MESH, leaderless(running(A, 9), running(B, 9), silent(C)), stall)
            .stalls()
            .keySet());
  }

  private static Diagnosis withFollower(long entriesBehind, FollowerStatus follower) {
    Member c =
        new Member(
            C,
            Optional.of(GroupOverview.MemberRole.FOLLOWER),
            true,
            true,
            OptionalLong.of(follower.matchIndex()),
            OptionalLong.of(1),
            OptionalLong.of(entriesBehind),
            Optional.empty(),
            Optional.of(follower));
    return diagnose(MESH, group(LEDGER, Optional.of(A), running(A, 9), running(B, 9), c));
  }

  private static FollowerStatus behind(long millis, boolean isInReach) {
    return new FollowerStatus(
        5,
        6,
        true,
        false,
        Optional.of(new FollowerStatus.Lag(OptionalLong.of(millis), isInReach)),
        Optional.empty());
  }

  @Test
  void judgesAFollowerByTimeAndByTheReachOfTheLog() {
    Optional<String> risk = Optional.of("Raft group 2 would have 1 of 3 copies left, and needs 2");

    assertEquals(Optional.empty(), withFollower(50_000, behind(3_000, true)).stopRisk());
    assertEquals(risk, withFollower(1, behind(3_150, true)).stopRisk());
    assertEquals(risk, withFollower(1, behind(0, false)).stopRisk());
    assertEquals(risk, withFollower(1, new FollowerStatus(5, 6, true, false)).stopRisk());
    assertEquals(
        Optional.empty(), withFollower(1, new FollowerStatus(5, 6, true, true)).stopRisk());
  }

  @Test
  void showsASnapshotAndWhetherTheLogWillFollow() {
    Optional<FollowerStatus.Snapshot> sent =
        Optional.of(new FollowerStatus.Snapshot(412 << 20, 40));

    assertEquals(
        List.of(
            new Finding(
                "c gets a snapshot of Raft group 2: 412 MiB, about 40%",
                "wait until it has caught up")),
        withFollower(4, behind(9_000, true).with(sent)).warnings());
    assertTrue(
        withFollower(4, behind(9_000, false).with(sent))
            .warnings()
            .get(0)
            .remedy()
            .contains("another snapshot will follow"));
  }
}
