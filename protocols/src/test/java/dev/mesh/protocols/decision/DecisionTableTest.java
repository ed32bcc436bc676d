package dev.mesh.protocols.decision;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.decision.Decision.Status;
import dev.mesh.protocols.decision.DecisionAnswer.Reason;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DecisionTableTest {
  private static final long DEADLINE = 1_000;

  private DecisionTable table = new DecisionTable();

  private static Motion motion(String id, String body, int voters, double threshold) {
    List<String> names = IntStream.range(0, voters).mapToObj(i -> "v" + i).toList();
    return new Motion(id, Optional.of("deploy"), body, names, threshold, 0, DEADLINE);
  }

  private DecisionAnswer apply(DecisionCommand command) {
    return DecisionAnswer.fromBytes(
        table.apply(DecisionCommand.fromBytes(command.toBytes())).toBytes());
  }

  private DecisionAnswer propose(String id, String body) {
    return apply(new DecisionCommand.Propose(motion(id, body, 3, 0.67)));
  }

  private DecisionAnswer vote(String voter, boolean approves) {
    return apply(new DecisionCommand.Vote("d", voter, approves, 10));
  }

  private static Decision found(DecisionAnswer answer) {
    return assertInstanceOf(DecisionAnswer.Found.class, answer).decision();
  }

  private static Reason reason(DecisionAnswer answer) {
    return assertInstanceOf(DecisionAnswer.Refused.class, answer).reason();
  }

  @ParameterizedTest
  @CsvSource({
    "3,0.67,y,OPEN",
    "3,0.67,yy,APPROVED",
    "3,0.67,yn,OPEN",
    "3,0.67,nn,REJECTED",
    "3,0.68,yy,OPEN",
    "3,0.68,n,REJECTED",
    "4,0.5,nn,OPEN",
    "4,0.5,nnyy,APPROVED",
    "7,0.57,yyyy,APPROVED",
    "2,1,yn,REJECTED",
    "200,1,n,REJECTED"
  })
  void reachesTheOutcomeAsSoonAsItIsCertain(
      int voters, double threshold, String votes, Status expected) {
    apply(new DecisionCommand.Propose(motion("d", "", voters, threshold)));
    for (int i = 0; i < votes.length(); i++) {
      assertEquals(Status.OPEN, found(table.find("d")).status());
      vote("v" + i, votes.charAt(i) == 'y');
    }
    assertEquals(expected, found(table.find("d")).status());
  }

  @Test
  void countsOneVoteOfEachListedVoter() {
    assertEquals(Reason.NOT_FOUND, reason(vote("v0", true)));
    propose("d", "");
    assertEquals(vote("v0", true), vote("v0", true));
    assertEquals(Reason.CONFLICT, reason(vote("v0", false)));
    assertEquals(Reason.NOT_A_VOTER, reason(vote("stranger", true)));
    assertEquals(Map.of("v0", true), found(table.find("d")).votes());
  }

  @Test
  void keepsItsOutcomeDespiteLaterVotesAndALateExpiry() {
    propose("d", "");
    vote("v0", true);
    vote("v1", true);
    assertEquals(3, found(vote("v2", false)).votes().size());
    assertEquals(Status.APPROVED, found(apply(new DecisionCommand.Expire("d", DEADLINE))).status());
  }

  @Test
  void refusesVotesAfterTheDeadlineByEitherClock() {
    propose("d", "");
    assertEquals(
        Reason.CONFLICT, reason(apply(new DecisionCommand.Vote("d", "v0", true, DEADLINE))));
    DecisionExpiry expiry = new DecisionExpiry();
    assertEquals(List.of(), expiry.overdue(table, DEADLINE - 1, 0));
    assertEquals(Status.EXPIRED, found(apply(expiry.overdue(table, DEADLINE, 1).get(0))).status());
    assertEquals(Reason.CONFLICT, reason(vote("v0", true)));
  }

  @Test
  void aDecisionFromAClockThatWasAheadStaysOpenForItsDuration() {
    long hour = 3_600_000;
    apply(
        new DecisionCommand.Propose(
            new Motion("d", Optional.empty(), "", List.of("v0"), 1, 2 * hour, 2 * hour + 5_000)));
    DecisionExpiry expiry = new DecisionExpiry();
    assertEquals(List.of(), expiry.overdue(table, hour, 0));
    assertEquals(List.of(), expiry.overdue(table, 0, 4_999));
    assertEquals(
        Status.EXPIRED, found(apply(expiry.overdue(table, hour + 5_000, 5_000).get(0))).status());
  }

  @Test
  void aRepeatedProposalKeepsTheVotes() {
    propose("d", "a");
    assertEquals(vote("v0", true), propose("d", "a"));
    assertEquals(Reason.CONFLICT, reason(propose("d", "b")));
  }

  @Test
  void anApprovedDecisionWaitsForItsDeliveryAlsoAfterASnapshot() {
    propose("d", "");
    vote("v0", true);
    Decision approved = found(vote("v1", true));
    table = DecisionTable.fromBytes(table.toBytes());
    assertEquals(List.of(approved), table.undelivered());
    apply(new DecisionCommand.Delivered("d", "done"));
    assertEquals(List.of(), table.undelivered());
  }

  @Test
  void dropsOnlyFinishedDecisionsToMakeRoom() {
    for (int i = 0; i < DecisionTable.MAX_DECISIONS; i++) {
      propose("d" + i, "");
    }
    assertEquals(Reason.TOO_MUCH, reason(propose("new", "")));
    apply(new DecisionCommand.Expire("d7", DEADLINE));
    found(propose("new", ""));
    assertEquals(Reason.NOT_FOUND, reason(table.find("d7")));
    assertEquals(
        Reason.TOO_LARGE, reason(propose("large", "x".repeat(DecisionTable.MAX_MOTION_BYTES))));
  }

  @Test
  void listsChangesInPagesByTheirLatestRevision() {
    List.of("d", "e", "f", "g").forEach(id -> propose(id, "x".repeat(50_000)));
    vote("v0", true);
    DecisionChanges first = table.changesAfter(0);
    DecisionChanges rest = table.changesAfter(first.revision());
    assertEquals(List.of("e", "f", "g"), first.decisions().stream().map(Decision::id).toList());
    assertTrue(first.more());
    assertEquals(new DecisionChanges(List.of(found(table.find("d"))), 5, false), rest);
  }
}
