package dev.mesh.groups;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.groups.calls.GroupCall;
import dev.mesh.groups.calls.GroupMessage;
import dev.mesh.groups.calls.GroupRouter;
import dev.mesh.groups.calls.LocalCall;
import dev.mesh.groups.calls.LocalReplica;
import dev.mesh.persistence.ReplicatedLog.Applied;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;

/** Tests how replicas answer commands, also while their leader stops. */
class RaftReplicaTest extends ThreeReplicas {
  @Test
  void answersCommandsAndReplicatesThem() {
    ALL.forEach(this::start);
    ActorRef<GroupRouter.Command> router = router();
    List<LocalCall> answers = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      answers.add(call(router, LocalCall.Kind.PROPOSE, "k" + i + "=" + i));
    }
    long last = 0;
    for (int i = 0; i < 100; i++) {
      assertEquals("k" + i, join(answers.get(i)).answer().asUtf8());
      last = Math.max(last, join(answers.get(i)).index());
    }
    assertTrue(join(call(router, LocalCall.Kind.READ, "")).index() >= last);
    for (PeerId peer : ALL) {
      assertEquals("99", ask(peer, last, "k99"));
    }
  }

  @Test
  void aNewLeaderAppliesItsOpeningCommandsBeforeThoseThatWait() {
    CompletableFuture<List<Bytes>> opening = new CompletableFuture<>();
    openingCommands = Optional.of(() -> opening);
    ALL.forEach(this::start);
    LocalCall early = propose(locals.get(leader()), Bytes.utf8("k=client"));
    join(call(router(), LocalCall.Kind.READ, "")); // the leader has flushed since the proposal

    opening.complete(List.of(Bytes.utf8("k=opening"), Bytes.utf8("opened=yes")));

    long index = join(early).index();
    assertEquals("yes", ask(B, index, "opened"));
    assertEquals("client", ask(B, index, "k"));
  }

  @Test
  void acceptsCommandsOfTheSameJvmWithoutARouter() {
    ALL.forEach(this::start);
    LocalReplica leader = locals.get(leader());
    assertTrue(leader.isLeader());
    List<LocalCall> answers = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      answers.add(propose(leader, Bytes.utf8("k" + i + "=" + i)));
    }
    long last = 0;
    for (int i = 0; i < 100; i++) {
      Applied applied = join(answers.get(i));
      assertEquals("k" + i, applied.answer().asUtf8());
      last = applied.index();
    }
    assertEquals("99", ask(B, last, "k99"));
  }

  @Test
  void reroutesCommandsFromAFollowerToTheLeader() {
    ALL.forEach(this::start);
    PeerId old = leader();
    PeerId other = ALL.stream().filter(id -> !id.equals(old)).findFirst().orElseThrow();
    Applied applied = join(propose(locals.get(other), Bytes.utf8("k=1")));
    assertEquals("k", applied.answer().asUtf8());
  }

  @Test
  void refusesMoreCommandsThanMayWait() {
    ALL.forEach(this::start);
    LocalReplica leader = locals.get(leader());
    Bytes tooLarge = Bytes.wrap(new byte[(int) settings().calls().maxPendingBytes() + 1]);
    CompletionException refused =
        assertThrows(CompletionException.class, () -> join(propose(leader, tooLarge)));
    assertEquals(
        ReplicatedLogException.Reason.OVERLOADED,
        ((ReplicatedLogException) refused.getCause()).reason());
    assertEquals("k", join(propose(leader, Bytes.utf8("k=1"))).answer().asUtf8());
  }

  @Test
  void reroutesCommandsWhenTheLeaderStops() {
    ALL.forEach(this::start);
    PeerId old = leader();
    LocalReplica local = locals.get(old);
    List<LocalCall> answers = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      answers.add(propose(local, Bytes.utf8("k=" + i)));
    }
    end(old);
    answers.add(propose(local, Bytes.utf8("k=later")));
    answers.forEach(RaftReplicaTest::join);
  }

  @Test
  void answersPendingCommandsOfOtherPeersWhenTheLeaderStops() {
    ALL.forEach(this::start);
    PeerId leader = leader();
    ALL.stream().filter(peer -> !peer.equals(leader)).forEach(this::end);
    TestProbe<GroupCall.Reply> caller = kit.createTestProbe(GroupCall.Reply.class);
    TestProbe<GroupCall.ReplicaStatus> inspector =
        kit.createTestProbe(GroupCall.ReplicaStatus.class);
    ActorRef<GroupMessage> replica = replicas.get(leader);
    replica.tell(
        new GroupCall.Propose(
            GROUP, List.of(new GroupCall.Command(1, Bytes.utf8("k=1"))), caller.ref()));
    replica.tell(new GroupCall.GetReplicaStatus(GROUP, inspector.ref()));
    inspector.receiveMessage(); // the leader has the command, and no majority to commit it
    end(leader);
    caller.receiveMessage();
  }

  @Test
  void electsAnotherLeaderAfterTheLeaderStops() {
    ALL.forEach(this::start);
    ActorRef<GroupRouter.Command> router = router();
    join(call(router, LocalCall.Kind.PROPOSE, "before=1"));
    PeerId old = leader();
    end(old);
    long index = join(call(router, LocalCall.Kind.PROPOSE, "after=2")).index();
    assertNotEquals(old, leader());
    for (PeerId peer : replicas.keySet()) {
      assertEquals("1", ask(peer, index, "before"));
      assertEquals("2", ask(peer, index, "after"));
    }
  }
}
