package dev.mesh.protocols.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.EntryType;
import dev.mesh.protocols.raft.log.HardState;
import dev.mesh.protocols.raft.log.LogRecord;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.raft.log.Recovery;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests roles, membership and recovery of a single replica, as its host sees it. */
class RaftTest extends SingleReplica {
  private static FollowerStatus withWholeLog(boolean answers) {
    FollowerStatus.Lag none = new FollowerStatus.Lag(OptionalLong.of(0), true);
    return new FollowerStatus(1, 2, answers, answers, Optional.of(none), Optional.empty());
  }

  @Test
  void reportsTheProgressOfFollowers() {
    lead();
    assertEquals(Map.of(B, withWholeLog(true), C, withWholeLog(true)), raft.followers());
    timeOut();
    for (int beat = 0; beat < 4; beat++) {
      raft.step(new Input.Receive(B, FIRST_INCARNATION, new Message.AppendAccepted(1, 1, 0)));
      raft.step(new Input.TimerFired(Timer.HEARTBEAT));
    }
    timeOut();
    assertEquals(withWholeLog(true), raft.followers().get(B));
    assertEquals(withWholeLog(false), raft.followers().get(C));
  }

  @Test
  void usesTheLatestMembershipInTheLogUntilItIsTruncated() {
    raft.start();
    Membership more = raft.membership().withLearner(new PeerId("d"));
    Entry change = new Entry(1, 1, EntryType.CONFIGURATION, more.toBytes());
    raft.step(
        new Input.Receive(
            B, FIRST_INCARNATION, new Message.AppendEntries(1, 0, 0, List.of(change), 0, 0)));
    assertEquals(more, raft.membership());
    assertFalse(raft.isMembershipCommitted());
    assertEquals(more, raft.markAt(1).membership());
    Entry other = new Entry(1, 2, EntryType.NO_OP, Bytes.EMPTY);
    raft.step(
        new Input.Receive(
            C, FIRST_INCARNATION, new Message.AppendEntries(2, 0, 0, List.of(other), 0, 0)));
    assertEquals(more.without(new PeerId("d")), raft.membership());
    assertTrue(raft.isMembershipCommitted());
  }

  @Test
  void saysThatAnUncommittedChangeMayStillTakeEffect() {
    lead();
    Membership fewer = raft.membership().without(C);
    raft.step(new Input.Reconfigure(5, fewer));
    raft.step(new Input.Reconfigure(6, fewer));
    raft.flush();
    raft.step(new Input.Receive(B, FIRST_INCARNATION, new Message.AppendRejected(2, 0, 0, 1, 0)));
    List<Effect.Refused> refused = of(raft.flush(), Effect.Refused.class);
    assertEquals(List.of(5L), refused.stream().map(Effect.Refused::id).toList());
    assertTrue(refused.get(0).why().contains("may still take effect"), refused.get(0).why());
  }

  @Test
  void doesNotCommitWithAVoterThatHasLostTheEntry() {
    List<PeerId> five = List.of(A, B, C, new PeerId("d"), new PeerId("e"));
    raft = raft(Membership.of(five));
    raft.start();
    timeOut();
    five.subList(1, 3).forEach(it -> receive(it, new Message.PreVoteResponse(1, true)));
    raft.step(new Input.Persisted(2));
    five.subList(1, 3).forEach(it -> receive(it, new Message.VoteResponse(1, true)));
    raft.step(new Input.Persisted(3));
    receive(B, new Message.AppendAccepted(1, 1, 0));
    beat();
    receive(B, new Message.AppendRejected(1, 1, 0, 1, 1));
    receive(C, new Message.AppendAccepted(1, 1, 1));
    assertEquals(0, raft.commitIndex(), "only a and c hold it");
    receive(five.get(3), new Message.AppendAccepted(1, 1, 1));
    assertEquals(1, raft.commitIndex());
  }

  @Test
  void stepsDownWithoutAMajorityAndRefusesPendingRequests() {
    lead();
    timeOut();
    raft.step(new Input.Read(7, 0));
    raft.flush();
    List<Effect> effects = timeOut();
    assertEquals(Role.FOLLOWER, raft.role());
    assertEquals(
        List.of(7L), of(effects, Effect.Refused.class).stream().map(Effect.Refused::id).toList());
    assertTrue(effects.contains(new Effect.CancelTimer(Timer.HEARTBEAT)));
  }

  @Test
  void aSingleVoterElectsItselfAndCommits() {
    raft = raft(Membership.of(List.of(A)));
    raft.start();
    timeOut();
    raft.step(new Input.Persisted(2));
    raft.flush();
    assertEquals(Role.LEADER, raft.role());
    raft.step(new Input.Read(1, 0));
    assertEquals(List.of(), of(raft.flush(), Effect.ReadReady.class));
    raft.step(new Input.Persisted(3));
    assertEquals(List.of(new Effect.ReadReady(1, 1)), of(raft.flush(), Effect.ReadReady.class));
  }

  @Test
  void learnersNeverCampaign() {
    raft = raft(new Membership(List.of(B, C), List.of(A)));
    raft.start();
    assertEquals(List.of(), of(timeOut(), Effect.Send.class));
    assertEquals(Role.FOLLOWER, raft.role());
  }

  @Test
  void answersStrangersButIgnoresTheirAnswers() {
    lead();
    PeerId stranger = new PeerId("stranger");
    raft.step(
        new Input.Receive(stranger, FIRST_INCARNATION, new Message.AppendRejected(9, 0, 0, 1, 0)));
    raft.step(
        new Input.Receive(stranger, FIRST_INCARNATION, new Message.VoteRequest(9, 9, 9, false)));
    assertEquals(List.of(), raft.flush());
    assertEquals(1, raft.term());
    raft.step(new Input.Receive(stranger, FIRST_INCARNATION, new Message.PreVoteRequest(9, 9, 9)));
    assertEquals(
        List.of(new Effect.Send(stranger, new Message.PreVoteResponse(1, false))), raft.flush());
  }

  @Test
  void compactsOnlyAppliedEntries() {
    lead();
    raft.step(new Input.Compact(1, 0));
    assertEquals(1, raft.firstIndex());
    raft.step(new Input.Applied(1));
    raft.step(new Input.Compact(9, 0));
    assertEquals(2, raft.firstIndex());
    assertEquals(0, raft.logBytes());
  }

  @Test
  void refusesAnswersToEffectsItNeverReturned() {
    lead();
    assertThrows(IllegalArgumentException.class, () -> raft.step(new Input.Persisted(99)));
    assertThrows(IllegalArgumentException.class, () -> raft.step(new Input.Applied(99)));
    SnapshotMark mark = new SnapshotMark(5, 1, raft.membership());
    assertThrows(
        IllegalArgumentException.class,
        () -> raft.step(new Input.SnapshotInstalledInMachine(mark)));
  }

  @Test
  void refusesAnAppendMessageWithAGap() {
    List<Entry> entries = List.of(new Entry(3, 1, EntryType.NO_OP, Bytes.EMPTY));
    assertThrows(
        IllegalArgumentException.class, () -> new Message.AppendEntries(1, 1, 1, entries, 0, 0));
  }

  @Test
  void restoresTermVoteLogAndAppliedIndexAfterARestart() {
    Membership group = raft.membership();
    Recovery recovery = new Recovery(group);
    recovery.add(new LogRecord.TermAndVote(new HardState(4, Optional.of(B))));
    recovery.add(
        new LogRecord.Appended(
            List.of(
                new Entry(1, 3, EntryType.NO_OP, Bytes.EMPTY),
                new Entry(2, 4, EntryType.NO_OP, Bytes.EMPTY))));
    raft =
        new Raft(
            A,
            FIRST_INCARNATION,
            SETTINGS,
            recovery.recovered(new SnapshotMark(1, 3, group)),
            bound -> 0);
    raft.start();
    assertEquals(4, raft.term());
    assertEquals(2, raft.lastIndex());
    assertEquals(1, raft.commitIndex());
    assertEquals(1, raft.appliedIndex());
    raft.step(new Input.Receive(C, FIRST_INCARNATION, new Message.VoteRequest(4, 9, 4, false)));
    assertEquals(List.of(new Effect.Send(C, new Message.VoteResponse(4, false))), raft.flush());
  }

  @Test
  void onlyASoleVoterCampaignsRightAfterItsStart() {
    Effect atOnce = new Effect.SetTimer(Timer.ELECTION, 1);
    assertTrue(raft(Membership.of(List.of(A))).start().contains(atOnce));
    assertFalse(raft(Membership.of(List.of(A, B))).start().contains(atOnce));
  }
}
