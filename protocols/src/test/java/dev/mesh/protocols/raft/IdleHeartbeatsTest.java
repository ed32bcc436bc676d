package dev.mesh.protocols.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.raft.log.Recovery;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Compares the fast path {@link Raft#stepIdle} with the normal path. A second replica in the same
 * state takes the normal path.
 */
class IdleHeartbeatsTest {
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");
  private static final PeerId C = new PeerId("c");
  private static final Input HEARTBEAT_DUE = new Input.TimerFired(Timer.HEARTBEAT);
  private static final RaftSettings SETTINGS =
      new RaftSettings(
          new RaftSettings.Timing(100, 200, 20),
          new RaftSettings.Inflight(200, 2, 8, 1_000),
          new RaftSettings.LogLimits(450, 500, 1_200, 200),
          new RaftSettings.Reads(3, false, 10));

  private final Raft raft = replica();
  private final Raft usual = replica();

  private static Raft replica() {
    Membership members = Membership.of(List.of(A, B, C));
    SnapshotMark beginning = SnapshotMark.beginning(members);
    Raft created =
        new Raft(
            A,
            Membership.FIRST_INCARNATION,
            SETTINGS,
            new Recovery(members).recovered(beginning),
            bound -> 0);
    created.start();
    return created;
  }

  @Test
  void theLeaderSendsTheSameHeartbeats() {
    lead();
    for (int i = 0; i < 5; i++) {
      assertSameResult(HEARTBEAT_DUE);
      assertSameResult(from(B, new Message.ShortHeartbeatResponse(1)));
      assertSameResult(from(C, new Message.ShortHeartbeatResponse(1)));
      assertSameResult(new Input.TimerFired(Timer.ELECTION));
    }
  }

  @Test
  void theLeaderTakesTheNormalPathWhenAFollowerIsSilent() {
    lead();
    assertSameResult(HEARTBEAT_DUE);
    assertSameResult(from(B, new Message.ShortHeartbeatResponse(1)));
    assertSameResult(new Input.TimerFired(Timer.ELECTION));
    assertEquals(Optional.empty(), raft.stepIdle(new Input.TimerFired(Timer.ELECTION)));
    assertSameResult(HEARTBEAT_DUE);
    assertEquals(Optional.empty(), raft.stepIdle(HEARTBEAT_DUE));
  }

  @Test
  void theLeaderTakesTheNormalPathWhenThereIsWork() {
    lead();
    both(new Input.Propose(1, Bytes.utf8("x")));
    assertEquals(Optional.empty(), raft.stepIdle(HEARTBEAT_DUE));
  }

  @Test
  void theLeaderTakesTheNormalPathWhenAnotherReplicaAnswers() {
    lead();
    assertSameResult(HEARTBEAT_DUE);
    Input stranger = new Input.Receive(B, 7, new Message.ShortHeartbeatResponse(1));
    assertEquals(Optional.empty(), raft.stepIdle(stranger));
  }

  @Test
  void aFollowerGivesTheSameAnswers() {
    follow();
    for (int i = 0; i < 3; i++) {
      assertSameResult(from(B, new Message.ShortHeartbeat(1)));
    }
  }

  @Test
  void aFollowerTakesTheNormalPathWhenSomethingIsNew() {
    follow();
    assertEquals(Optional.empty(), raft.stepIdle(from(B, new Message.ShortHeartbeat(2))));
    assertEquals(Optional.empty(), raft.stepIdle(from(C, new Message.ShortHeartbeat(1))));
    both(new Input.TimerFired(Timer.ELECTION));
    assertEquals(Optional.empty(), raft.stepIdle(from(B, new Message.ShortHeartbeat(1))));
  }

  private void assertSameResult(Input input) {
    Optional<List<Effect>> idle = raft.stepIdle(input);
    assertTrue(idle.isPresent(), "the group is idle");
    usual.step(input);
    assertEquals(usual.flush(), idle.get());
    assertEquals(usual.followers(), raft.followers());
  }

  private void both(Input input) {
    for (Raft each : List.of(raft, usual)) {
      each.step(input);
      each.flush();
    }
  }

  private static Input from(PeerId peer, Message message) {
    return new Input.Receive(peer, Membership.FIRST_INCARNATION, message);
  }

  /** Makes this replica the leader of term 1; both followers have its log and its commit index. */
  private void lead() {
    both(new Input.TimerFired(Timer.ELECTION));
    both(from(B, new Message.PreVoteResponse(1, true)));
    both(new Input.Persisted(2));
    both(from(B, new Message.VoteResponse(1, true)));
    both(new Input.Persisted(3));
    for (int round = 0; round < 3; round++) {
      both(from(B, new Message.AppendAccepted(1, 1, round)));
      both(from(C, new Message.AppendAccepted(1, 1, round)));
      both(HEARTBEAT_DUE);
    }
    both(from(B, new Message.ShortHeartbeatResponse(1)));
    both(from(C, new Message.ShortHeartbeatResponse(1)));
  }

  /** Makes this replica a follower of b in term 1. */
  private void follow() {
    both(from(B, new Message.AppendEntries(1, 0, 0, List.of(), 0, 1)));
    both(new Input.Persisted(2));
  }
}
