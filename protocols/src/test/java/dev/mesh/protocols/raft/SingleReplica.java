package dev.mesh.protocols.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.EntryType;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.raft.log.Recovery;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.List;

/**
 * The replica {@code a} of a group with the voters a, b and c, for tests of a core as its host sees
 * it. The test plays the other two.
 */
abstract class SingleReplica {
  static final long FIRST_INCARNATION = Membership.FIRST_INCARNATION;
  static final PeerId A = new PeerId("a");
  static final PeerId B = new PeerId("b");
  static final PeerId C = new PeerId("c");
  static final int MAX_INFLIGHT = 2;
  static final int MAX_INFLIGHT_ENTRIES = 8;
  static final RaftSettings SETTINGS =
      new RaftSettings(
          new RaftSettings.Timing(100, 200, 30),
          new RaftSettings.Inflight(200, MAX_INFLIGHT, MAX_INFLIGHT_ENTRIES, 1_000),
          new RaftSettings.LogLimits(450, 500, 1_200, 200),
          new RaftSettings.Reads(3, false, 10));

  Raft raft = raft(Membership.of(List.of(A, B, C)));

  /** Passes a message from b, the leader of term 1. Returns the messages sent in return. */
  List<Effect.Send> append(long index, byte[] payload) {
    Entry entry = new Entry(index, 1, EntryType.COMMANDS, Bytes.wrap(payload));
    return receive(index - 1, List.of(entry), 0);
  }

  List<Effect.Send> receive(long prevIndex, List<Entry> entries, long committed) {
    long prevTerm = prevIndex == 0 ? 0 : 1;
    raft.step(
        new Input.Receive(
            B,
            FIRST_INCARNATION,
            new Message.AppendEntries(1, prevIndex, prevTerm, entries, committed, 1)));
    return of(raft.flush(), Effect.Send.class);
  }

  void receive(PeerId from, Message message) {
    raft.step(new Input.Receive(from, FIRST_INCARNATION, message));
    raft.flush();
  }

  List<Effect.Send> beat() {
    raft.step(new Input.TimerFired(Timer.HEARTBEAT));
    return of(raft.flush(), Effect.Send.class);
  }

  static Raft raft(Membership membership) {
    return new Raft(
        A,
        FIRST_INCARNATION,
        SETTINGS,
        new Recovery(membership).recovered(SnapshotMark.beginning(membership)),
        bound -> 0);
  }

  /**
   * Makes {@code a} the leader of term 1, with its first entry committed and handed to the state
   * machine.
   */
  void lead() {
    leadWithB();
    receive(C, new Message.AppendAccepted(1, 1, 0));
  }

  /** Makes {@code a} the leader as {@link #lead} does, but {@code c} has not answered yet. */
  void leadWithB() {
    raft.start();
    timeOut();
    raft.step(new Input.Receive(B, FIRST_INCARNATION, new Message.PreVoteResponse(1, true)));
    raft.flush();
    raft.step(new Input.Persisted(2));
    raft.step(new Input.Receive(B, FIRST_INCARNATION, new Message.VoteResponse(1, true)));
    raft.flush();
    raft.step(new Input.Persisted(3));
    raft.step(new Input.Receive(B, FIRST_INCARNATION, new Message.AppendAccepted(1, 1, 0)));

    raft.flush();
    assertEquals(Role.LEADER, raft.role());
    assertEquals(1, raft.commitIndex());
  }

  List<Effect> timeOut() {
    raft.step(new Input.TimerFired(Timer.ELECTION));
    return raft.flush();
  }

  static <T extends Effect> List<T> of(List<Effect> effects, Class<T> type) {
    return effects.stream().filter(type::isInstance).map(type::cast).toList();
  }
}
