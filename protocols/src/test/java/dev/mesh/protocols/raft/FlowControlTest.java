package dev.mesh.protocols.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests how a replica limits what is in flight, in its log and on its disk. */
class FlowControlTest extends SingleReplica {
  @Test
  void batchesProposalsIntoOneWriteAndOneMessagePerFollower() {
    lead();
    for (int i = 0; i < 3; i++) {
      raft.step(new Input.Propose(i, Bytes.utf8("x")));
    }
    List<Effect> effects = raft.flush();
    assertEquals(3, of(effects, Effect.Proposed.class).size());
    assertEquals(1, of(effects, Effect.Persist.class).size());
    assertEquals(2, of(effects, Effect.Send.class).size());
    assertEquals(
        3,
        ((Message.AppendEntries) of(effects, Effect.Send.class).get(0).message()).entries().size());
  }

  @Test
  void sendsALargeEntryAlone() {
    lead();
    raft.step(new Input.Propose(1, Bytes.wrap(new byte[300])));
    raft.step(new Input.Propose(2, Bytes.utf8("x")));
    List<Integer> sizes =
        of(raft.flush(), Effect.Send.class).stream()
            .filter(send -> send.to().equals(B))
            .map(send -> ((Message.AppendEntries) send.message()).entries().size())
            .toList();
    assertEquals(List.of(1, 1), sizes);
  }

  @Test
  void limitsMessagesInFlightToASilentFollower() {
    lead();
    long sent = 0;
    for (int i = 0; i < 10; i++) {
      raft.step(new Input.Propose(i, Bytes.utf8("x")));
      sent += of(raft.flush(), Effect.Send.class).stream().filter(it -> it.to().equals(C)).count();
    }
    assertEquals(MAX_INFLIGHT, sent);
    assertEquals(11, raft.lastIndex());
  }

  @Test
  void refusesProposalsAboveTheUncommittedLimit() {
    lead();
    raft.step(new Input.Propose(1, Bytes.wrap(new byte[400])));
    raft.step(new Input.Propose(2, Bytes.wrap(new byte[400])));
    List<Effect.Refused> refused = of(raft.flush(), Effect.Refused.class);
    assertEquals(List.of(2L), refused.stream().map(Effect.Refused::id).toList());
    assertTrue(refused.get(0).why().contains("432 bytes are not committed"), refused.get(0).why());
    assertEquals(Optional.of(A), refused.get(0).leader());
  }

  @Test
  void leaderRefusesProposalsWhileTheLogIsTooLong() {
    lead();
    for (int i = 1; i <= 3; i++) {
      raft.step(new Input.Propose(i, Bytes.wrap(new byte[300])));
      assertEquals(List.of(), of(raft.flush(), Effect.Refused.class));
      raft.step(new Input.Persisted(3 + i));
      raft.step(new Input.Receive(B, FIRST_INCARNATION, new Message.AppendAccepted(1, 1 + i, 0)));
      raft.flush();
      raft.step(new Input.Applied(1 + i));
    }
    raft.step(new Input.Propose(4, Bytes.wrap(new byte[300])));
    List<Effect.Refused> refused = of(raft.flush(), Effect.Refused.class);
    assertTrue(refused.get(0).why().contains("has stored its state"), refused.get(0).why());
    raft.step(new Input.Compact(3, 0));
    raft.step(new Input.Propose(5, Bytes.wrap(new byte[300])));
    assertEquals(1, of(raft.flush(), Effect.Proposed.class).size());
  }

  @Test
  void refusesCommandsWhileTheDiskIsBusy() {
    lead();
    raft.step(new Input.DiskBusy(Optional.of("the disk is busy")));
    raft.step(new Input.Propose(1, Bytes.utf8("x")));
    assertEquals("the disk is busy", of(raft.flush(), Effect.Refused.class).get(0).why());
    raft.step(new Input.DiskBusy(Optional.empty()));
    raft.step(new Input.Propose(2, Bytes.utf8("x")));
    assertEquals(1, of(raft.flush(), Effect.Proposed.class).size());
  }

  @Test
  void followerIgnoresEntriesWhileTheDiskIsBusy() {
    raft.start();
    raft.step(new Input.DiskBusy(Optional.of("the disk is busy")));
    assertEquals(List.of(), append(1, new byte[1]), "as if it were lost");
    assertEquals(0, raft.lastIndex());
    raft.step(new Input.DiskBusy(Optional.empty()));
    append(1, new byte[1]);
    assertEquals(1, raft.lastIndex());
  }

  @Test
  void followerIgnoresEntriesWhileTheLogIsTooLong() {
    raft.start();
    for (long index = 1; index <= 3; index++) {
      append(index, new byte[400]);
    }
    raft.step(new Input.Persisted(2));
    raft.flush();
    assertEquals(List.of(), append(4, new byte[1]), "as if it were lost");
    assertEquals(3, raft.lastIndex());
    assertEquals(0, accepted(heartbeat(4, 0)).matchIndex());
    raft.step(new Input.Persisted(4));
    raft.flush();
    assertEquals(0, accepted(heartbeat(3, 3)).matchIndex());
    assertEquals(
        3, raft.commitIndex(), "it still learns of commits, or it could never compact its log");
    raft.step(new Input.Applied(3));
    raft.step(new Input.Compact(2, 0));
    assertEquals(3, accepted(heartbeat(3, 3)).matchIndex());
    append(4, new byte[1]);
    assertEquals(4, raft.lastIndex());
  }

  private List<Effect> heartbeat(long lastIndex, long committed) {
    return List.copyOf(receive(lastIndex, List.of(), committed));
  }

  private static Message.AppendAccepted accepted(List<Effect> effects) {
    return (Message.AppendAccepted) of(effects, Effect.Send.class).get(0).message();
  }

  @Test
  void refusesAProposalLargerThanAnEntry() {
    lead();
    raft.step(new Input.Propose(1, Bytes.wrap(new byte[451])));
    List<Effect.Refused> refused = of(raft.flush(), Effect.Refused.class);
    assertTrue(refused.get(0).why().contains("451 bytes"), refused.get(0).why());
    assertTrue(refused.get(0).why().contains("takes at most 450"), refused.get(0).why());
  }

  @Test
  void limitsEntriesInFlight() {
    lead();
    for (int i = 0; i < 20; i++) {
      raft.step(new Input.Propose(i, Bytes.EMPTY));
    }
    long sent =
        of(raft.flush(), Effect.Send.class).stream()
            .filter(send -> send.to().equals(B))
            .mapToLong(send -> ((Message.AppendEntries) send.message()).entries().size())
            .sum();
    assertEquals(MAX_INFLIGHT_ENTRIES, sent);
  }

  @Test
  void refusesContradictorySettings() {
    assertThrows(IllegalArgumentException.class, () -> new RaftSettings.Timing(50, 100, 30));
    assertThrows(IllegalArgumentException.class, () -> new RaftSettings.Timing(100, 100, 30));
    assertThrows(IllegalArgumentException.class, () -> new RaftSettings.Inflight(0, 1, 1, 1));
  }
}
