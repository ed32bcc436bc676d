package dev.mesh.groups;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.groups.calls.ClientRequests;
import dev.mesh.groups.calls.LocalCall;
import dev.mesh.groups.calls.LocalReplica;
import dev.mesh.groups.link.EventLoop;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.raft.Effect;
import dev.mesh.protocols.raft.Message;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Tests that a command's wait for the entry before it always ends. */
class BatchPaceTest extends ThreeReplicas {
  private final AtomicLong lastSentIndex = new AtomicLong();
  private final AtomicInteger flushes = new AtomicInteger();

  /** Followers acknowledge no later entry. They still answer, so the leader keeps its role. */
  private volatile long maxAcknowledged = Long.MAX_VALUE;

  private ClientRequests clients;
  private BatchPace pace;

  @Test
  void proposesACommandAlthoughTheEntryBeforeItStaysUncommitted() {
    ALL.forEach(this::start);
    LocalReplica leader = locals.get(leader());
    long committed = join(propose(leader, Bytes.utf8("k=0"))).index();
    maxAcknowledged = committed;
    LocalCall first = propose(leader, Bytes.utf8("k=1"));
    await().until(() -> lastSentIndex.get() > committed);

    LocalCall second = propose(leader, Bytes.utf8("k=2"));

    await().until(() -> lastSentIndex.get() > committed + 1);
    assertFalse(first.isDone());
    maxAcknowledged = Long.MAX_VALUE;
    assertEquals("2", ask(B, join(second).index(), "k"));
  }

  /** In a whole replica, the flush of the next heartbeat would hide a missing timer. */
  @Test
  void asksForAFlushWhenNothingElseHappens() {
    onLoop(this::deferACommand);

    await().until(() -> flushes.get() == 1);
    onLoop(() -> assertFalse(pace.defers()));
  }

  @Test
  void releasesTheCommandsOfAFormerLeader() {
    onLoop(() -> {
      deferACommand();
      clients.onLeadershipLost(Optional.empty());
      pace.flushIfDue();

      assertEquals(1, flushes.get());
      assertFalse(pace.defers());
    });
  }

  @Test
  void asksAStoppedReplicaForNoFlush() {
    onLoop(() -> {
      deferACommand();
      pace.cancel();
      clients.close();
      pace.flushIfDue();

      assertEquals(0, flushes.get());
    });
  }

  /** Gathers a command behind an uncommitted entry, without a replica or a state machine. */
  private void deferACommand() {
    LocalReplica local = new LocalReplica(settings().calls(), call -> {});
    clients = new ClientRequests(null, settings(), local, () -> Build.BASE_LEVEL);
    pace = new BatchPace(clients, flushes::incrementAndGet);
    clients.gather(open(LocalCall.Kind.PROPOSE, Bytes.utf8("k=1")));
    assertFalse(pace.defers());
    clients.onProposed(new Effect.Proposed(clients.takeBatches().get(0).id(), 1, 1));
    clients.gather(open(LocalCall.Kind.PROPOSE, Bytes.utf8("k=2")));
    assertTrue(pace.defers());
  }

  private void onLoop(Runnable work) {
    CompletableFuture.runAsync(work, EventLoop.of(kit.system()).join()).join();
  }

  @Override
  RaftTransport transportOf(PeerId self) {
    RaftTransport plain = super.transportOf(self);
    return new RaftTransport() {
      @Override
      public void send(PeerId to, Message message) {
        if (message instanceof Message.AppendEntries it) {
          lastSentIndex.accumulateAndGet(it.prevIndex() + it.entries().size(), Math::max);
        }
        plain.send(
            to,
            message instanceof Message.AppendAccepted it
                ? new Message.AppendAccepted(
                    it.term(), Math.min(it.matchIndex(), maxAcknowledged), it.round())
                : message);
      }

      @Override
      public void onShortHeartbeat(Optional<Consumer<RaftEnvelope>> receiver) {}
    };
  }
}
