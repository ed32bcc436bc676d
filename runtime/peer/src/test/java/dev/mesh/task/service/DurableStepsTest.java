package dev.mesh.task.service;

import static dev.mesh.testing.Patience.SOON;
import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.MeshOfOne;
import dev.mesh.lock.Lease;
import dev.mesh.lock.MeshLock;
import dev.mesh.peer.Peer;
import dev.mesh.peer.operations.HealthCheck;
import dev.mesh.task.Task;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskResult;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Step;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs handlers with steps at a mesh with one peer, which has one slot and two spare threads. */
class DurableStepsTest {

  @TempDir static Path folder;
  private static MeshOfOne app;
  private static Tasks tasks;

  /** The steps that have run, in order. */
  private final List<String> ran = new CopyOnWriteArrayList<>();

  @BeforeAll
  static void start() throws Exception {
    app = MeshOfOne.start(folder, "mesh.tasks { slots = 1, spare-threads = 2 }");
    tasks = get(app.mesh().ready()).tasks();
  }

  @AfterAll
  static void stop() {
    app.close();
  }

  private static <T> T get(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(SOON.toSeconds(), TimeUnit.SECONDS);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private Callable<byte[]> record(String step) {
    return () -> {
      ran.add(step);
      return bytes(step + "!");
    };
  }

  /** The body of a handler. */
  private interface Body {
    byte[] run(TaskContext task) throws Exception;
  }

  private static void handle(String kind, Body body) {
    tasks.handle(kind, task -> CompletableFuture.completedStage(body.run(task)));
  }

  private static String result(Task task) throws Exception {
    return get(tasks.submit(task)).value().asUtf8();
  }

  private static void awaitStatus(String id, TaskStatus status, String why) {
    await()
        .until(() -> {
          TaskView task = get(tasks.get(id));
          return task.status() == status && task.why().or(task::error).orElse("").contains(why);
        });
  }

  @Test
  void aFinishedStepDoesNotRunAgainAfterAFailure() throws Exception {
    handle(
        "flaky",
        task -> {
          byte[] paid = task.step("charge", record("charge"));
          task.step("log", () -> ran.add("log"));
          if (task.attempt() == 1) {
            throw new IllegalStateException("bad luck");
          }
          int parcels = task.step("ship", Integer.class, () -> 3);
          return bytes(new String(paid, StandardCharsets.UTF_8) + parcels);
        });
    assertEquals("charge!3", result(Task.of("flaky").retries(1)));
    assertEquals(List.of("charge", "log"), ran);
  }

  @Test
  void aHandlerThatWaitsLeavesItsSlotToOthers() throws Exception {
    handle(
        "order",
        task -> {
          task.step("reserve", record("reserve"));
          byte[] who = task.signal("approved");
          task.sleep(Duration.ofMillis(50));
          task.step("ship", record("ship"));
          return who;
        });
    CompletionStage<?> end = tasks.submit(Task.of("order").id("order-1"));
    awaitStatus("order-1", TaskStatus.QUEUED, "approved");
    assertEquals("hi", result(Task.of("echo").payload("hi")));
    get(tasks.signal("order-1", "approved", bytes("Ada")));
    get(end);
    TaskView task = get(tasks.signal("order-1", "approved", bytes("Ada")));
    assertEquals("Ada", task.result().orElseThrow().asUtf8());
    assertEquals(List.of("reserve", "ship"), ran);
    TasksException late =
        (TasksException)
            tasks
                .signal("order-1", "cancelled", bytes(""))
                .handle((done, e) -> e)
                .toCompletableFuture()
                .join()
                .getCause();
    assertEquals(TasksException.Code.CONFLICT, late.code());
  }

  @Test
  void aHandlerRunsAnotherTaskAndGetsItsResult() throws Exception {
    handle(
        "parent",
        task -> {
          ran.add("run " + task.attempt());
          return task.run(Task.of("echo").payload("from a child"));
        });
    assertEquals("from a child", result(Task.of("parent").id("p")));
    assertEquals(List.of("run 1", "run 2"), ran);
    assertEquals(TaskStatus.COMPLETED, get(tasks.get("p:1")).status());
  }

  @Test
  void aChangedHandlerFailsOldTasksUnlessItBranchesByVersion() throws Exception {
    Body first =
        task -> {
          task.step("old", record("old"));
          return task.signal("go");
        };
    handle("changed", first);
    for (String id : List.of("c1", "c2")) {
      get(tasks.enqueue(Task.of("changed").id(id)));
      awaitStatus(id, TaskStatus.QUEUED, "go");
    }
    handle("changed", task -> task.signal("go"));
    get(tasks.signal("c1", "go", bytes("")));
    awaitStatus("c1", TaskStatus.FAILED, "left out 'old'");

    handle(
        "changed",
        task -> {
          if (task.version("v2")) {
            return task.step("new", record("new"));
          }
          return first.run(task);
        });
    get(tasks.signal("c2", "go", bytes("done")));
    assertEquals("done", get(tasks.await("c2", Duration.ofSeconds(60))).result().get().asUtf8());
    assertEquals("new!", result(Task.of("changed")));
    assertEquals(List.of("old", "old", "new"), ran);
  }

  @Test
  void refusesToUseANameTwice() throws Exception {
    handle(
        "twice",
        task -> {
          task.step("same", record("same"));
          return task.step("same", record("same"));
        });
    get(tasks.enqueue(Task.of("twice").id("twice")));
    awaitStatus("twice", TaskStatus.FAILED, "uses the step 'same' twice");
    assertTrue(ran.size() == 1);
  }

  @Test
  void replaysAHistoryOfSeveralPages() throws Exception {
    handle(
        "long",
        task -> {
          int sum = 0;
          for (int i = 1; i <= 6; i++) {
            byte[] large = new byte[200_000];
            large[large.length - 1] = (byte) i;
            sum +=
                task.step(
                        "part-" + i,
                        () -> {
                          ran.add("part");
                          return large;
                        })[large.length - 1];
          }
          task.sleep(Duration.ofMillis(20));
          return bytes("sum " + sum);
        });
    assertEquals("sum 21", result(Task.of("long")));
    assertEquals(6, ran.size());
  }

  @Test
  void aCancelInTheFirstStepRunsTheFinallyBlock() throws Exception {
    handle(
        "booking",
        task -> {
          try {
            task.step(
                "book",
                () -> {
                  ran.add("book");
                  new CountDownLatch(1).await();
                });
            return bytes("booked");
          } finally {
            task.step("release", record("release"));
          }
        });
    get(tasks.enqueue(Task.of("booking").id("booking")));
    await().until(() -> ran.contains("book"));
    assertEquals(TaskStatus.CANCELLED, get(tasks.cancel("booking")).status());
    await().until(() -> ran.contains("release"));
    assertEquals(List.of("book", "release"), ran);
  }

  @Test
  void anAttemptThatTimesOutIsRepeatedAfterItsOwnBackoff() throws Exception {
    CompletableFuture<Long> repeatedNanos = new CompletableFuture<>();
    handle(
        "slow",
        task -> {
          new CountDownLatch(task.attempt() == 1 ? 1 : 0).await();
          repeatedNanos.complete(System.nanoTime());
          return bytes("repeated");
        });
    Duration pause = Duration.ofSeconds(2);
    long startNanos = System.nanoTime();
    assertEquals("repeated", result(withShortTimeout("slow").backoff(pause, pause)));
    // The ledger shortens each pause at random, by up to half.
    assertTrue(repeatedNanos.join() - startNanos >= pause.toNanos() / 2);
  }

  /** Returns a task with retries to spare, because an attempt may time out before it begins. */
  private static Task withShortTimeout(String kind) {
    return Task.of(kind).timeout(scaledSeconds(0.3)).retries(20);
  }

  // ---- slots

  private static SlotUse slots() {
    return AttemptCounts.get(app.system()).slots();
  }

  @Test
  void hungThreadsLoseTheirSlotsUpToTheBound() throws Exception {
    CompletableFuture<String> never = new CompletableFuture<>();
    CountDownLatch stepsBegun = new CountDownLatch(2);
    Callable<String> hang =
        () -> {
          stepsBegun.countDown();
          return never.join();
        };
    AtomicBoolean hasHung = new AtomicBoolean();
    handle("hangs", task -> bytes(hasHung.getAndSet(true) ? "repeated" : never.join()));
    handle(
        "steps-hang",
        task -> {
          task.all(
              Stream.of("a", "b").map(it -> task.start(Step.of(it, String.class, hang))).toList());
          return bytes("");
        });
    try {
      assertEquals("repeated", result(withShortTimeout("hangs").id("h1")));
      assertEquals("", result(Task.of("echo")));
      await().until(DurableStepsTest::slots, new SlotUse(1, 1, 0, List.of("h1"))::equals);

      get(tasks.enqueue(Task.of("steps-hang").id("h2")));
      stepsBegun.await();
      get(tasks.cancel("h2"));
      await()
          .until(DurableStepsTest::slots, new SlotUse(1, 0, 0, List.of("h1", "h2", "h2"))::equals);
      HealthCheck check =
          Peer.get(app.system()).lifecycle().operatorServices().orElseThrow().healthCheck();
      String warnings = get(check.diagnose()).warnings().toString();
      assertTrue(warnings.contains("has 3 hung threads, of tasks 'h1', 'h2'"), warnings);
      assertTrue(warnings.contains("offers 0 of its 1 slot, because 3 threads hang"), warnings);
      get(tasks.enqueue(Task.of("echo").id("behind")));
      awaitStatus("behind", TaskStatus.QUEUED, "every peer that can run it");
    } finally {
      never.complete("late");
    }
    awaitStatus("behind", TaskStatus.COMPLETED, "");
    await().until(() -> slots().isNormal());
  }

  /**
   * Registers a handler that waits for a task of its own kind, as many levels deep as it is told.
   */
  private static void handleNested(String kind, Function<Task, CompletionStage<?>> call) {
    tasks.handle(
        kind,
        Integer.class,
        in ->
            in.payload() == 0
                ? CompletableFuture.completedStage("")
                : call.apply(Task.of(kind, in.payload() - 1)).thenApply(any -> "done"));
  }

  @Test
  void aHandlerThatWaitsForATaskLendsItsSlot() throws Exception {
    handleNested("returns", tasks::submit);
    handleNested(
        "blocks",
        it -> CompletableFuture.completedStage(tasks.submit(it).toCompletableFuture().join()));
    handleNested(
        "chains",
        it -> tasks.enqueue(it).thenCompose(any -> tasks.await(it.id(), Duration.ofDays(1))));
    for (String kind : List.of("returns", "blocks", "chains")) {
      assertEquals("\"done\"", result(Task.of(kind, 2)));
    }
  }

  @Test
  void aWaitFailsIfNoSlotIsLeftToLend() throws Exception {
    handleNested("deep", tasks::submit);
    get(tasks.enqueue(Task.of("deep", 3).id("deep")));
    awaitStatus("deep", TaskStatus.FAILED, "start that task with steps.run");
  }

  @Test
  void handlersWithoutASlotToLendStillWaitForAWorkerOutside() throws Exception {
    handle("asks", task -> get(tasks.submit(Task.of("outside"))).value().toArray());
    List<CompletionStage<TaskResult>> results =
        Stream.generate(() -> tasks.submit(Task.of("asks"))).limit(3).toList();
    await()
        .during(Duration.ofSeconds(1))
        .until(DurableStepsTest::slots, new SlotUse(1, 1, 2, List.of())::equals);
    for (TaskClaims.Preview ready :
        get(tasks.claims().ready(Set.of("outside"), Optional.empty())).ready()) {
      TaskClaims.Claim claim =
          new TaskClaims.Claim(
              "worker",
              Set.of(),
              Set.of(),
              Optional.of(ready.id()),
              1,
              Duration.ZERO,
              SOON,
              Optional.empty());
      get(
          tasks
              .claims()
              .complete(
                  ready.id(), get(tasks.claims().claim(claim)).get(0).token(), bytes("answer")));
    }
    for (CompletionStage<TaskResult> result : results) {
      assertEquals("answer", get(result).value().asUtf8());
    }
  }

  // ---- locks

  @Test
  void aLockMustBeReleasedBeforeAWait() throws Exception {
    MeshLock lock = app.mesh().lock("account");
    handle(
        "locked",
        task -> {
          task.step("inside", () -> get(lock.acquire(SOON)).close());
          try (Lease lease = get(lock.acquire(SOON))) {
            task.step("debit", Long.class, lease::token);
          }
          task.sleep(Duration.ofMillis(20));
          task.step("slept", record("slept"));
          try (Lease lease = get(lock.acquire(SOON))) {
            return lease.isHeld() ? task.signal("go") : bytes("lost");
          }
        });
    get(tasks.enqueue(Task.of("locked").id("locked").retries(5)));
    awaitStatus("locked", TaskStatus.FAILED, "holds the lock 'account'");
    assertEquals(List.of("slept"), ran);
    get(lock.acquire(SOON)).close();
  }
}
