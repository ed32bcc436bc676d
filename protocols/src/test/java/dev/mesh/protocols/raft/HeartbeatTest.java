package dev.mesh.protocols.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Membership;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the heartbeats of a leader, and the reads that they confirm. */
class HeartbeatTest extends SingleReplica {
  @Test
  void refusesReadsAboveTheLimit() {
    lead();
    for (int i = 0; i < 5; i++) {
      raft.step(new Input.Read(i, 0));
    }
    assertEquals(2, of(raft.flush(), Effect.Refused.class).size());
  }

  @Test
  void answersManyReadsWithOneRoundOfHeartbeats() {
    lead();
    raft.step(new Input.Read(1, 0));
    raft.step(new Input.Read(2, 0));
    List<Effect.Send> heartbeats = of(raft.flush(), Effect.Send.class);
    assertEquals(2, heartbeats.size());
    long round = ((Message.AppendEntries) heartbeats.get(0).message()).round();
    raft.step(new Input.Receive(B, FIRST_INCARNATION, new Message.AppendAccepted(1, 1, round)));
    assertEquals(
        List.of(new Effect.ReadReady(1, 1), new Effect.ReadReady(2, 1)),
        of(raft.flush(), Effect.ReadReady.class));
  }

  @Test
  void doesNotCountRejectionsOfAnEarlierTermForReads() {
    raft.start();
    receive(0, List.of(), 0);
    raft.step(
        new Input.Receive(
            C, FIRST_INCARNATION, new Message.AppendEntries(0, 0, 0, List.of(), 0, 99)));
    Message refusal = of(raft.flush(), Effect.Send.class).get(0).message();
    raft = raft(Membership.of(List.of(A, B, C)));
    lead();
    raft.step(new Input.Read(1, 0));
    raft.flush();
    raft.step(new Input.Receive(B, FIRST_INCARNATION, refusal));
    assertEquals(List.of(), of(raft.flush(), Effect.ReadReady.class));
  }

  @Test
  void repeatsThatARemovalIsCommittedIfTheMessageWasLost() {
    lead();
    raft.step(new Input.Reconfigure(1, Membership.of(List.of(A, B))));
    raft.flush();
    raft.step(new Input.Persisted(4));
    raft.step(new Input.Receive(B, FIRST_INCARNATION, new Message.AppendAccepted(1, 2, 0)));
    raft.flush();
    assertEquals(2, raft.commitIndex());
    raft.step(new Input.Receive(B, FIRST_INCARNATION, new Message.AppendAccepted(1, 2, 0)));
    Message next = beat().get(0).message();
    assertEquals(2, assertInstanceOf(Message.AppendEntries.class, next).leaderCommit());
  }

  @Test
  void sendsShortHeartbeatsToFollowersThatAreUpToDate() {
    lead();
    Message.AppendEntries whole = (Message.AppendEntries) beat().get(0).message();
    raft.step(
        new Input.Receive(B, FIRST_INCARNATION, new Message.AppendAccepted(1, 1, whole.round())));
    Message stillLeading = new Message.ShortHeartbeat(1);
    assertEquals(new Effect.Send(B, stillLeading), beat().get(0));
    raft.step(new Input.Receive(B, FIRST_INCARNATION, new Message.ShortHeartbeatResponse(1)));
    List<Effect.Send> next = beat();
    assertEquals(new Effect.Send(B, stillLeading), next.get(0));
    assertTrue(next.get(1).message() instanceof Message.AppendEntries, "c has not answered");
    assertEquals(new Effect.Send(B, stillLeading), beat().get(0));
    assertTrue(beat().get(0).message() instanceof Message.AppendEntries, "b is silent");
  }

  @Test
  void sendsAFullHeartbeatAfterANewCommit() {
    lead();
    Message.AppendEntries whole = (Message.AppendEntries) beat().get(0).message();
    raft.step(
        new Input.Receive(B, FIRST_INCARNATION, new Message.AppendAccepted(1, 1, whole.round())));
    raft.step(new Input.Propose(1, Bytes.utf8("x")));
    raft.flush();
    raft.step(
        new Input.Receive(B, FIRST_INCARNATION, new Message.AppendAccepted(1, 2, whole.round())));
    raft.step(
        new Input.Receive(C, FIRST_INCARNATION, new Message.AppendAccepted(1, 2, whole.round())));
    assertEquals(2, ((Message.AppendEntries) beat().get(0).message()).leaderCommit());
  }

  @Test
  void repeatsTheCommitIndexIfTheLastHeartbeatNamedAnEarlierEntry() {
    leadWithB();
    Message.AppendEntries early = (Message.AppendEntries) beat().get(1).message();
    assertEquals(0, early.prevIndex(), "c may commit no entry after this one");
    receive(C, new Message.AppendAccepted(1, 1, 0));
    receive(C, new Message.AppendAccepted(1, 0, early.round()));

    Message.AppendEntries next =
        assertInstanceOf(Message.AppendEntries.class, beat().get(1).message());
    assertEquals(1, next.prevIndex());
    assertEquals(1, next.leaderCommit());
  }

  @Test
  void answersShortHeartbeatsOnlyFromItsLeader() {
    raft.start();
    raft.step(new Input.Receive(B, FIRST_INCARNATION, new Message.ShortHeartbeat(0)));
    assertEquals(List.of(), of(raft.flush(), Effect.Send.class));
    receive(0, List.of(), 0);
    raft.step(new Input.Persisted(2));
    raft.flush();
    raft.step(new Input.Receive(B, FIRST_INCARNATION, new Message.ShortHeartbeat(1)));
    List<Effect> effects = raft.flush();
    assertTrue(effects.contains(new Effect.Send(B, new Message.ShortHeartbeatResponse(1))));
    assertTrue(
        effects.contains(
            new Effect.SetTimer(Timer.ELECTION, SETTINGS.timing().electionTimeoutMinMillis())));
    raft.step(new Input.Receive(C, FIRST_INCARNATION, new Message.ShortHeartbeat(0)));
    assertEquals(
        List.of(new Effect.Send(C, new Message.ShortHeartbeatResponse(1))),
        of(raft.flush(), Effect.Send.class));
  }

  @Test
  void sendsFewerHeartbeatsWhileTheGroupIsIdle() {
    lead();
    long round = ((Message.AppendEntries) beat().get(0).message()).round();
    raft.step(new Input.Receive(B, FIRST_INCARNATION, new Message.AppendAccepted(1, 1, round)));
    assertEquals(
        SETTINGS.timing().heartbeatMillis(), nextBeatMillis(new Input.TimerFired(Timer.HEARTBEAT)));
    for (PeerId follower : List.of(B, C)) {
      raft.step(
          new Input.Receive(
              follower, FIRST_INCARNATION, new Message.AppendAccepted(1, 1, round + 1)));
    }
    assertEquals(
        SETTINGS.timing().idleHeartbeatMillis(),
        nextBeatMillis(new Input.TimerFired(Timer.HEARTBEAT)));
    assertEquals(
        SETTINGS.timing().heartbeatMillis(), nextBeatMillis(new Input.Propose(1, Bytes.utf8("x"))));
  }

  private long nextBeatMillis(Input input) {
    raft.step(input);
    return of(raft.flush(), Effect.SetTimer.class).stream()
        .filter(set -> set.timer() == Timer.HEARTBEAT)
        .mapToLong(Effect.SetTimer::afterMillis)
        .findFirst()
        .orElseThrow();
  }
}
