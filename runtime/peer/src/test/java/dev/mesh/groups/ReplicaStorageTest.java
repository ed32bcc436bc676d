package dev.mesh.groups;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.groups.calls.GroupMessage;
import dev.mesh.groups.calls.GroupRouter;
import dev.mesh.groups.calls.LocalCall;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.raftlog.LogWriter;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.Store.WriteCallback;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.LogRecord;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;

/** Tests what replicas keep on disk, and what they do while a disk is busy, full or broken. */
class ReplicaStorageTest extends ThreeReplicas {
  /** This many large commands exceed the largest log that is allowed. */
  private static final int LARGE_COMMANDS = 60;

  private static final int LARGE_BYTES = 64 * 1024;

  @Test
  void sendsASnapshotToAReplicaThatNeedsCompactedEntries() {
    start(A);
    start(B);
    ActorRef<GroupRouter.Command> router = router();
    long last = fill(router, "k", 300);
    start(C);
    assertEquals("299", ask(C, last, "k299"), "a query waits until the snapshot is there");
    assertFalse(
        machines.get(C).snapshotMetadata().isEmpty(), "the machine keeps the snapshot's metadata");
    last = fill(router, "more", 10);
    assertEquals("9", ask(C, last, "more9"));
  }

  @Test
  void keepsAcknowledgedCommandsWhenAllReplicasRestart() {
    ALL.forEach(this::start);
    long last = fill(router(), "k", 300);
    ALL.forEach(this::end);
    stores.values().forEach(Store::close);
    stores.clear();
    ALL.forEach(this::start);
    ActorRef<GroupRouter.Command> router = router();
    long now = join(call(router, LocalCall.Kind.READ, "")).index();
    assertTrue(now >= last);
    assertEquals("0", ask(A, now, "k0"));
    assertEquals("299", ask(A, now, "k299"));
  }

  @Test
  void refusesCommandsWhileTheLeadersDiskIsBusy() {
    AtomicBoolean busy = new AtomicBoolean();
    ALL.forEach(peer -> start(peer, log -> new FaultyLog(log, new AtomicBoolean(), busy)));
    ActorRef<GroupRouter.Command> router = router();
    join(call(router, LocalCall.Kind.PROPOSE, "before=1"));
    busy.set(true);
    LocalCall refused = call(router, LocalCall.Kind.PROPOSE, "meanwhile=2");
    CompletionException failure = assertThrows(CompletionException.class, refused::join);
    ReplicatedLogException why = (ReplicatedLogException) failure.getCause();
    assertEquals(ReplicatedLogException.Reason.OVERLOADED, why.reason());
    busy.set(false);
    long index = join(call(router, LocalCall.Kind.PROPOSE, "later=3")).index();
    ALL.forEach(peer -> assertEquals("3", ask(peer, index, "later")));
  }

  /** A log whose disk can fail or be busy. */
  private record FaultyLog(LogWriter log, AtomicBoolean broken, AtomicBoolean isBusy)
      implements LogWriter {
    @Override
    public void append(long batch, List<LogRecord> records, WriteCallback done) {
      if (broken.get()) {
        done.done(new StoreException("the disk is gone"));
      } else {
        log.append(batch, records, done);
      }
    }

    @Override
    public Optional<String> busyReason() {
      return isBusy.get() ? Optional.of("the disk is busy") : log.busyReason();
    }
  }

  @Test
  void stopsAReplicaWhoseLogCannotBeWritten() {
    AtomicBoolean broken = new AtomicBoolean();
    start(A);
    start(B);
    start(C, log -> new FaultyLog(log, broken, new AtomicBoolean()));
    ActorRef<GroupRouter.Command> router = router();
    join(call(router, LocalCall.Kind.PROPOSE, "before=1"));
    broken.set(true);
    TestProbe<Object> watcher = kit.createTestProbe();
    ActorRef<GroupMessage> ended = replicas.get(C);
    join(call(router, LocalCall.Kind.PROPOSE, "after=2"));
    watcher.expectTerminated(ended);
    replicas.remove(C);
    long index = join(call(router, LocalCall.Kind.PROPOSE, "later=3")).index();
    assertEquals("2", ask(A, index, "after"));
  }

  @Test
  void refusesCommandsWhileAFullLogCannotBeCompacted() {
    ALL.forEach(this::start);
    machines.values().forEach(machine -> machine.setStoring(false));
    ActorRef<GroupRouter.Command> router = router();
    // Retry, because a command fails for another reason if the leader changes meanwhile.
    ReplicatedLogException why =
        await()
            .until(
                () -> refusal(router),
                it -> it.reason() == ReplicatedLogException.Reason.OVERLOADED);
    assertTrue(why.getMessage().contains("has stored its state"), why.getMessage());
    machines.values().forEach(machine -> machine.setStoring(true));
    long last = await().ignoreExceptions().until(() -> fill(router, "later", 1), index -> true);
    ALL.forEach(peer -> assertEquals("0", ask(peer, last, "later0")));
  }

  private ReplicatedLogException refusal(ActorRef<GroupRouter.Command> router) {
    return (ReplicatedLogException)
        assertThrows(CompletionException.class, () -> fillLarge(router)).getCause();
  }

  @Test
  void goesOnWithoutAFollowerThatCannotCompactItsLog() {
    ALL.forEach(this::start);
    PeerId leader = leader();
    PeerId follower = ALL.stream().filter(id -> !id.equals(leader)).findFirst().orElseThrow();
    machines.get(follower).setStoring(false);
    ActorRef<GroupRouter.Command> router = router();
    // A slow machine may refuse some commands for a moment; a log that stays full refuses all.
    long last = await().ignoreExceptions().until(() -> fillLarge(router), index -> true);
    machines.get(follower).setStoring(true);
    assertEquals(LARGE_BYTES, ask(follower, last, "k" + (LARGE_COMMANDS - 1)).length());
  }

  /** Proposes more than a log may hold, one command after the other. */
  private long fillLarge(ActorRef<GroupRouter.Command> router) {
    String value = "x".repeat(LARGE_BYTES);
    long last = 0;
    for (int i = 0; i < LARGE_COMMANDS; i++) {
      last = join(call(router, LocalCall.Kind.PROPOSE, "k" + i + "=" + value)).index();
    }
    return last;
  }
}
