package dev.mesh.protocols.decision;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.decision.DecisionAnswer.Reason;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ByzantineDecisionTableTest {
  private static final ReplicaSet GROUP =
      new ReplicaSet(Bytes.EMPTY, Stream.of("a", "b", "c", "d").map(PeerId::new).toList());

  private ByzantineDecisionTable decisions = new ByzantineDecisionTable(GROUP);

  private String id;

  private static DecisionCommand proposal(Optional<String> type, long atMillis, String... voters) {
    return new DecisionCommand.Propose(
        new Motion("", type, "x".repeat(60_000), List.of(voters), 1, atMillis, 100));
  }

  /** Applies a command to a copy of the table, so that each test also covers snapshots. */
  private DecisionAnswer apply(String signer, DecisionCommand command) {
    Bytes snapshot = decisions.toBytes();
    decisions = new ByzantineDecisionTable(GROUP);
    decisions.restore(snapshot);
    return decisions.apply(new PeerId(signer), command);
  }

  private Decision after(String signer, DecisionCommand command) {
    return assertInstanceOf(DecisionAnswer.Found.class, apply(signer, command)).decision();
  }

  private Reason refusal(String signer, DecisionCommand command) {
    return assertInstanceOf(DecisionAnswer.Refused.class, apply(signer, command)).reason();
  }

  @BeforeEach
  void propose() {
    id = after("a", proposal(Optional.of("deploy"), 0, "a", "b")).id();
  }

  @Test
  void nobodyVotesForAnother() {
    assertEquals(Reason.NOT_A_VOTER, refusal("b", new DecisionCommand.Vote(id, "a", true, 1)));
  }

  @Test
  void liarsAloneCannotHaveAMotionCarriedOut() {
    assertEquals(Reason.CONFLICT, refusal("b", proposal(Optional.of("deploy"), 0, "b", "client")));
  }

  @Test
  void expiresOnlyByTheClocksOfFPlusOneReplicas() {
    List.of("b", "b", "client")
        .forEach(liar -> assertTrue(after(liar, new DecisionCommand.Expire(id, 100)).isOpen()));
    assertEquals(Decision.Status.EXPIRED, after("c", new DecisionCommand.Expire(id, 100)).status());
  }

  @Test
  void theEndOfAnEpochExpiresOpenDecisions() {
    after("a", new DecisionCommand.Vote(id, "a", true, 1));
    decisions.endEpoch();
    assertEquals(
        DecisionRefusal.DEADLINE_PASSED.with(id, 100),
        apply("b", new DecisionCommand.Vote(id, "b", true, 1)),
        "the answer of 0.6");
    List.of("b", "c").forEach(it -> apply(it, new DecisionCommand.Expire(id, 200)));
    Decision ended = decisions.table().all().get(0);
    assertEquals(Decision.Status.EXPIRED, ended.status());
    assertEquals(100, ended.decidedAtMillis(), "the state of 0.6");
    assertTrue(ended.wasEndedByReplicaChange());
  }

  @Test
  void aPassedDeadlineIsNotMistakenForAChangeOfReplicas() {
    DecisionExpiry expiry = new DecisionExpiry();
    for (long now = 99; now <= 101; now++) {
      for (DecisionCommand report : decisions.overdue(expiry, now, now)) {
        List.of("b", "c").forEach(it -> apply(it, report));
      }
    }
    decisions.endEpoch();
    Decision expired = decisions.table().all().get(0);
    assertEquals(Decision.Status.EXPIRED, expired.status());
    assertFalse(expired.wasEndedByReplicaChange());
  }

  @Test
  void onlyTheReplicasOfTheNewEpochReportADelivery() {
    List.of("a", "b").forEach(voter -> after(voter, new DecisionCommand.Vote(id, voter, true, 1)));
    DecisionCommand done = ByzantineDecisionTable.delivered(id, "done");
    after("d", done);
    decisions.endEpoch();
    decisions.useReplicas(
        new ReplicaSet(Bytes.EMPTY, Stream.of("a", "b", "c", "e").map(PeerId::new).toList()));
    List.of("d", "a").forEach(replica -> decisions.apply(new PeerId(replica), done));
    assertEquals(1, decisions.table().undelivered().size());
    decisions.apply(new PeerId("e"), done);
    assertEquals(List.of(), decisions.table().undelivered());
  }

  @Test
  void oneReplicaCannotSuppressADelivery() {
    after("c", new DecisionCommand.Expire(id, 100));
    List.of("a", "b").forEach(voter -> after(voter, new DecisionCommand.Vote(id, voter, true, 1)));
    assertTrue(after("b", ByzantineDecisionTable.delivered(id, "a lie")).needsDelivery());
    assertFalse(after("d", ByzantineDecisionTable.delivered(id, "done")).needsDelivery());
  }

  @Test
  void aProposerWhoseClockWasAheadCanProposeAgain() {
    for (long ahead = 1_000; ahead < 1_010; ahead++) {
      String own = after("b", proposal(Optional.empty(), ahead, "b")).id();
      after("b", new DecisionCommand.Vote(own, "b", true, 0));
    }
    Motion now = new Motion("", Optional.empty(), "", List.of("b"), 1, 20, 50);
    assertEquals(Reason.CONFLICT, refusal("b", new DecisionCommand.Propose(now)));
    Motion moved =
        after("b", new DecisionCommand.Propose(decisions.afterDropped(new PeerId("b"), now)))
            .motion();
    assertEquals(
        List.of(1_010L, 1_040L), List.of(moved.proposedAtMillis(), moved.deadlineMillis()));
    assertEquals(now, decisions.afterDropped(new PeerId("c"), now));
  }

  @Test
  void aProposerFillsOnlyItsOwnShareAndCannotReopenADecision() {
    after("a", new DecisionCommand.Vote(id, "a", false, 1));
    List<Decision> own =
        IntStream.range(0, 8)
            .mapToObj(time -> after("b", proposal(Optional.empty(), time, "b")))
            .toList();
    assertEquals(Reason.TOO_MUCH, refusal("b", proposal(Optional.empty(), 8, "b")));
    own.forEach(it -> after("b", new DecisionCommand.Vote(it.id(), "b", true, 9)));
    after("b", proposal(Optional.empty(), 8, "b"));
    assertEquals(Reason.CONFLICT, refusal("b", proposal(Optional.empty(), 0, "b")));
    assertNotEquals(own.get(0).id(), after("c", proposal(Optional.empty(), 0, "b")).id());
    assertInstanceOf(DecisionAnswer.Found.class, decisions.table().find(id));
  }
}
