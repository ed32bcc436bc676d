package dev.mesh.lock;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.MeshOfOne;
import dev.mesh.failures.Failures;
import dev.mesh.lock.LockException.Code;
import dev.mesh.memory.Memory;
import dev.mesh.memory.MemoryException;
import dev.mesh.memory.WriteOptions;
import dev.mesh.protocols.locks.LockView;
import dev.mesh.protocols.locks.Permits;
import dev.mesh.workflow.Kind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import org.apache.pekko.coordination.lease.javadsl.LeaseProvider;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.SinkQueueWithCancel;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Takes locks in a mesh of one peer: under the peer's own session, and under other sessions. */
class LocksTest {
  private static final Duration LONG = scaledSeconds(30);
  private static final Duration SESSION_TIMEOUT = scaledSeconds(2);

  @TempDir static Path folder;
  private static MeshOfOne app;
  private static Locks locks;

  @BeforeAll
  static void start() {
    app =
        MeshOfOne.start(
            folder, "mesh.locks.session-timeout = " + SESSION_TIMEOUT.toMillis() + "ms");
    locks = get(app.mesh().ready()).locks();
  }

  @AfterAll
  static void stop() {
    app.close();
  }

  private static <T> T get(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  private static Code refusal(CompletionStage<?> stage) {
    CompletionException failure = assertThrows(CompletionException.class, () -> get(stage));
    return ((LockException) Failures.unwrap(failure)).code();
  }

  @Test
  void aLockGoesToTheNextClientWhenItIsReleased() {
    Lease first = get(app.mesh().lock("report").acquire(Duration.ZERO));
    assertTrue(first.isHeld());
    String other = get(locks.open("another program", LONG));
    assertEquals(
        Code.HELD, refusal(locks.acquire(other, "report", Permits.EXCLUSIVE, Duration.ZERO)));
    CompletableFuture<Long> next =
        locks.acquire(other, "report", Permits.EXCLUSIVE, LONG).toCompletableFuture();
    await().until(() -> get(locks.list()).stream().anyMatch(it -> it.waiting().size() == 1));
    assertFalse(next.isDone());
    assertEquals(Code.HELD, refusal(app.mesh().lock("report").acquire(Duration.ZERO)));
    first.close();
    assertFalse(first.isHeld());
    assertTrue(get(next) > first.token());
    get(locks.release(other, "report", next.join()));
    Lease again = get(app.mesh().lock("report").acquire(LONG));
    assertTrue(again.token() > next.join());
    again.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"waiting", "chained", "granted"})
  void anInterruptedStepLeavesNoLockTaken(String name) {
    MeshLock lock = app.mesh().lock(name);
    Lease first = get(lock.acquire(LONG));
    Kind<String, String> kind = Kind.of(name, String.class, String.class);
    app.mesh()
        .workflows()
        .handle(
            kind,
            (none, steps) ->
                steps.step(
                    "work",
                    String.class,
                    () -> {
                      CompletableFuture<Lease> request = lock.acquire(LONG).toCompletableFuture();
                      try (Lease lease =
                          (name.equals("chained") ? request.copy() : request).get()) {
                        return "token " + lease.token();
                      } finally {
                        if (name.equals(
                            "granted")) { // between the interrupt and the end of the step
                          first.close();
                          await().until(request::isDone);
                        }
                      }
                    }));
    var task = app.mesh().workflows().start(kind.task(""));
    await().until(() -> views(name).get(0).waiting().size() == 1);
    task.cancel();
    await().until(() -> views(name).stream().allMatch(it -> it.waiting().isEmpty()));
    first.close();
    await().until(() -> views(name).isEmpty());
  }

  @Test
  void aSessionThatIsNotRenewedLosesItsLocks() {
    String lost = get(locks.open("a lost program", SESSION_TIMEOUT));
    get(locks.acquire(lost, "queue", Permits.EXCLUSIVE, Duration.ZERO));
    try (Lease next = get(app.mesh().lock("queue").acquire(LONG))) {
      assertTrue(next.isHeld());
      assertEquals(Code.NO_SESSION, refusal(locks.renew(lost)));
    }
  }

  @Test
  void aClientThatStopsWaitingDoesNotBlockTheQueue() {
    try (Lease held = get(app.mesh().lock("busy").acquire(LONG))) {
      String other = get(locks.open("another program", LONG));
      assertEquals(
          Code.HELD,
          refusal(locks.acquire(other, "busy", Permits.EXCLUSIVE, Duration.ofMillis(300))));
      await().until(() -> views("busy").get(0).waiting().isEmpty());
      assertTrue(held.isHeld());
    }
    await().until(() -> views("busy").isEmpty());
  }

  @Test
  void aCancelledRequestDoesNotKeepTheLock() {
    Lease held = get(app.mesh().lock("cancelled").acquire(LONG));
    CompletableFuture<Lease> cancelled =
        app.mesh().lock("cancelled").acquire(LONG).toCompletableFuture();
    await().until(() -> views("cancelled").get(0).waiting().size() == 1);
    cancelled.cancel(true);
    held.close();
    await().until(() -> views("cancelled").isEmpty());
  }

  private List<LockView> views(String name) {
    return get(locks.list()).stream().filter(it -> it.name().equals(name)).toList();
  }

  @Test
  void thePeersSessionStaysAliveWhileALockIsHeld() {
    try (Lease held = get(app.mesh().lock("long").acquire(LONG))) {
      String session = views("long").get(0).holders().get(0).session();
      long start = System.nanoTime();
      await().atMost(LONG).until(() -> System.nanoTime() - start > 2 * SESSION_TIMEOUT.toNanos());
      assertTrue(held.isHeld());
      assertEquals(session, views("long").get(0).holders().get(0).session());
    }
  }

  @Test
  void aSessionKeepsALockUntilItsLastLeaseIsClosed() {
    try (Session session = get(app.mesh().openSession("nested", LONG))) {
      Lease blocker = get(app.mesh().lock("nested").acquire(LONG));
      CompletionStage<Lease> first = session.lock("nested").acquire(LONG);
      CompletionStage<Lease> second = session.lock("nested").acquire(LONG);
      blocker.close();
      assertEquals(get(first).token(), get(second).token());
      Lease third = get(session.lock("nested").acquire(Duration.ZERO));

      get(get(first).release());
      get(get(first).release());
      get(get(second).release());
      assertTrue(third.isHeld());
      assertEquals(Optional.empty(), get(app.mesh().lock("nested").tryAcquire(Duration.ZERO)));

      third.close();
      await().until(() -> views("nested").isEmpty());
    }
  }

  @Test
  void aSessionThatOthersEndLosesItsLocksAndKeys() throws InterruptedException {
    Session session = get(app.mesh().openSession("doomed", scaledSeconds(6)));
    Lease lease = get(session.lock("doomed").acquire(LONG));
    CountDownLatch lost = new CountDownLatch(1);
    lease.onLost(lost::countDown);
    Memory memory = app.mesh().memory("live");
    WriteOptions bound = WriteOptions.ALWAYS.boundTo(session.id());
    get(memory.write("doomed", new byte[0], bound));

    get(locks.close(session.id()));

    lost.await();
    assertFalse(lease.isHeld());
    assertEquals(Code.NO_SESSION, refusal(session.lock("doomed").acquire(LONG)));
    await().until(() -> get(memory.get("doomed")).isEmpty());
    Throwable late =
        assertThrows(
            CompletionException.class, () -> get(memory.write("late", new byte[0], bound)));
    assertEquals(MemoryException.Code.NO_SESSION, ((MemoryException) late.getCause()).code());
  }

  @Test
  void thePeerOpensAnotherSessionAfterItsOwnHasEnded() {
    Session first = get(app.mesh().session());
    first.close();
    assertTrue(first.isAlive(), "no user may end the session that all share");
    get(locks.close(first.id()));
    await().until(() -> !first.isAlive());
    assertNotEquals(first.id(), get(app.mesh().session()).id());
  }

  @Test
  void candidatesLeadInTurnAndWatchersSeeIt() {
    SinkQueueWithCancel<Optional<Election.Leader>> watch =
        app.mesh().election("boss").watch().runWith(Sink.queue(), app.system());
    assertEquals(Optional.empty(), get(watch.pull()).orElseThrow());
    try (Session ada = get(app.mesh().openSession("ada", LONG));
        Session bob = get(app.mesh().openSession("bob", LONG))) {
      Lease first = get(ada.election("boss").campaign());
      CompletionStage<Lease> second = bob.election("boss").campaign();
      assertEquals(
          Optional.of(new Election.Leader("ada", first.token())), get(watch.pull()).orElseThrow());
      await().until(() -> views("election/boss").get(0).waiting().size() == 1);

      first.close();
      assertEquals(
          Optional.of(new Election.Leader("bob", get(second).token())),
          get(watch.pull()).orElseThrow());
    }
    watch.cancel();
  }

  @Test
  void pekkosLeaseHasOneOwnerAtATime() {
    LeaseProvider leases = LeaseProvider.get(app.system());
    var ada = leases.getLease("shard of #1", "mesh.coordination.lease", "ada");
    var bob = leases.getLease("shard of #1", "mesh.coordination.lease", "bob");
    var similar = leases.getLease("shard of $1", "mesh.coordination.lease", "bob");

    assertTrue(get(ada.acquire()));
    assertTrue(get(ada.acquire()));
    assertFalse(get(bob.acquire()));
    assertTrue(get(similar.acquire()));

    assertTrue(get(ada.release()));
    assertFalse(ada.checkLease());
    CompletableFuture<Optional<Throwable>> lost = new CompletableFuture<>();
    assertTrue(get(bob.acquire(lost::complete)));

    assertTrue(get(bob.acquire()), "this call keeps the callback");
    get(locks.close(get(app.mesh().session()).id()));
    get(lost);
    assertFalse(bob.checkLease());
  }

  @Test
  void namesAndTimeOutsAreChecked() {
    assertThrows(LockException.class, () -> app.mesh().lock("no spaces"));
    assertEquals(Code.INVALID, refusal(locks.open("x", Duration.ofMillis(1))));
    assertEquals(Code.INVALID, refusal(locks.renew("x".repeat(37))));
  }
}
