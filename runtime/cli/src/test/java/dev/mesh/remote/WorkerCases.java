package dev.mesh.remote;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.testing.Patience.scaledSeconds;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedStage;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.client.RemoteMesh;
import dev.mesh.client.lock.RemoteLease;
import dev.mesh.client.lock.RemoteLock;
import dev.mesh.client.worker.RemoteWorker;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TaskResult;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Cancelled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Handlers at a worker outside the mesh. Each case has kinds of its own. */
abstract class WorkerCases extends RemoteFixture {
  private static final WorkerOptions ONE_SLOT = WorkerOptions.DEFAULT.concurrency(1);
  private static final byte[] DONE = {1};

  private final List<RemoteWorker> workers = new ArrayList<>();
  private final List<String> effects = new CopyOnWriteArrayList<>();
  private final Semaphore gate = new Semaphore(0);

  private RemoteWorker worker(
      RemoteMesh through, WorkerOptions options, String kind, TaskHandler handler) {
    RemoteWorker worker = RemoteWorker.of(through, options);
    workers.add(worker);
    worker.handle(kind, handler);
    return worker;
  }

  @AfterEach
  void closeWorkers() {
    gate.release(100);
    workers.forEach(it -> it.close(Duration.ZERO));
  }

  @Test
  void runsAWorkflowWithEachStepOnce() {
    RemoteWorker worker =
        worker(
            mesh,
            ONE_SLOT,
            "flow",
            steps -> {
              if (steps.payload().length > 0) {
                return completedStage(steps.signal("go"));
              }
              steps.step(
                  "a",
                  () -> {
                    effects.add("a");
                  });
              for (int i = 0; i < 3; i++) {
                steps.step("large" + i, () -> new byte[200_000]); // more than one page of history
              }
              steps.sleep(Duration.ofMillis(10));
              steps.publish(steps.start("child", Task.of("twice", 21)).as(Integer.class).get());
              effects.add(new String(steps.signal("go"), UTF_8));
              return steps.continueAsNew("again");
            });
    worker.handle("twice", Integer.class, input -> completedStage(2 * input.payload()));
    String id = mesh.submit(Task.of("flow"));
    until(() -> mesh.state(id, Integer.class).equals(Optional.of(42)));
    mesh.signal(id, "go", "first".getBytes(UTF_8));
    mesh.queueSignal(id, "go", "s2", "second".getBytes(UTF_8));
    assertEquals("second", mesh.result(id, LONG).value().asUtf8());
    assertEquals(List.of("a", "first"), effects);
  }

  @Test
  void failsForGoodAndGoesOnAfterARetry() {
    AtomicInteger resultBytes = new AtomicInteger(-1);
    worker(
        mesh,
        ONE_SLOT,
        "fails",
        steps -> {
          steps.step(
              "a",
              () -> {
                effects.add("a");
              });
          if (resultBytes.get() < 0) {
            throw new PermanentFailure("no such account");
          }
          return completedStage(new byte[resultBytes.get()]);
        });
    String id = mesh.submit(Task.of("fails").retries(5));
    assertEquals(Optional.of("no such account"), mesh.await(id, LONG).error());
    assertTrue(mesh.describe(id).isPermanentFailure());
    resultBytes.set((16 << 20) + 1);
    mesh.retry(id);
    assertHas("16777217", mesh.await(id, LONG).error());
    resultBytes.set(1);
    mesh.retry(id);
    assertEquals(1, mesh.awaitResult(id, LONG).length);
    assertEquals(List.of("a"), effects);
  }

  @Test
  void aCancelInTheFirstStepInterruptsItAndCleansUp() {
    worker(
        mesh,
        ONE_SLOT,
        "cancelled",
        steps -> {
          try {
            steps.step(
                "wait",
                () -> {
                  steps.progress("waiting");
                  gate.acquire();
                });
          } catch (Cancelled e) {
            steps.step(
                "undo",
                () -> {
                  effects.add("undo");
                });
            throw e;
          }
          return completedStage(DONE);
        });
    String id = mesh.submit(Task.of("cancelled"));
    until(() -> mesh.task(id).progress().equals(Optional.of("waiting")));
    mesh.cancel(id);
    until(() -> effects.equals(List.of("undo")));
  }

  @Test
  void aHandlerThatIgnoresItsTimeoutGivesUpItsSlotUpToABound() {
    worker(
        mesh,
        ONE_SLOT,
        "stuck",
        steps -> {
          effects.add(steps.id());
          gate.acquireUninterruptibly();
          return completedStage(DONE);
        });
    Task task = Task.of("stuck").timeout(Duration.ofMillis(100));
    List.of("s1", "s2", "s3").forEach(id -> mesh.submit(task.id(id)));
    until(() -> effects.size() == 2);
    assertEquals(TaskStatus.QUEUED, mesh.await("s3", Duration.ofMillis(2_500)).status());
    gate.release();
    until(() -> effects.size() == 3);
  }

  @Test
  void refusesAWaitUnderALock() {
    worker(
        mesh,
        ONE_SLOT,
        "locked",
        steps -> {
          try (RemoteLease lease = RemoteLock.exclusive(mesh, "stock").acquire(LONG)) {
            steps.sleep(Duration.ofMillis(lease.token()));
          }
          return completedStage(DONE);
        });
    assertHas("holds lock 'stock'", mesh.await(mesh.submit(Task.of("locked")), LONG).error());
    RemoteLock.exclusive(mesh, "stock").acquire(Duration.ZERO).close();
  }

  @Test
  void closeFinishesShortTasksAndGivesBackTheOthers() throws Exception {
    RemoteWorker first =
        worker(
            mesh,
            WorkerOptions.DEFAULT.sessionTimeout(Duration.ofMinutes(10)),
            "closing",
            steps -> {
              effects.add(steps.id());
              gate.acquire();
              return completedStage(DONE);
            });
    List<String> ids = List.of(mesh.submit(Task.of("closing")), mesh.submit(Task.of("closing")));
    until(() -> effects.size() == 2);
    Thread closing = new Thread(() -> first.close(Duration.ofHours(1)));
    closing.start();
    until(() -> closing.getState() == Thread.State.TIMED_WAITING);
    gate.release();
    until(() -> ids.stream().anyMatch(id -> mesh.task(id).status() == TaskStatus.COMPLETED));
    closing.interrupt(); // ends the grace period
    closing.join();
    worker(mesh, ONE_SLOT, "closing", steps -> completedStage(DONE));
    assertEquals(
        List.of(1, 2), ids.stream().map(id -> mesh.result(id, LONG).attempt()).sorted().toList());
    assertThrows(
        IllegalStateException.class, () -> first.handle("late", steps -> completedStage(DONE)));
  }

  @Test
  void orderlyStopsUseUpNothing() {
    String id = mesh.submit(Task.of("deployed"));
    for (int stops = 1; stops <= 11; stops++) {
      RemoteWorker worker =
          worker(
              mesh,
              ONE_SLOT,
              "deployed",
              steps -> {
                effects.add("run");
                gate.acquire();
                return completedStage(DONE);
              });
      int runs = stops;
      until(() -> effects.size() == runs);
      worker.close(Duration.ZERO);
    }
    worker(mesh, ONE_SLOT, "deployed", steps -> completedStage(DONE));
    assertEquals(12, mesh.result(id, LONG).attempt());
  }

  @Test
  void aCleanupWaitsForAChildThatIgnoresItsInterrupt() {
    RemoteWorker worker =
        worker(
            mesh,
            WorkerOptions.DEFAULT,
            "undone",
            steps -> completedStage(steps.run(Task.of("stubborn"))));
    worker.handle(
        "stubborn",
        steps -> {
          effects.add("started");
          gate.acquireUninterruptibly();
          return completedStage(DONE);
        });
    String id = mesh.submit(Task.of("undone"));
    until(() -> !effects.isEmpty());
    mesh.cancel(id);
    TaskView waiting = mesh.await(id + ":cleanup", Duration.ofSeconds(1));
    assertHas("1 run to stop", waiting.why());

    gate.release();
    mesh.result(id + ":cleanup", Duration.ofSeconds(20)); // before the bound of the wait
  }

  @Test
  void aRetryOfAllLeavesOutWhatAParentHasHandled() {
    worker(
        mesh,
        ONE_SLOT,
        "paying",
        steps -> {
          switch (steps.id()) {
            case "paid" -> assertThrows(TasksException.class, () -> steps.run(Task.of("paying")));
            case "paid:1" -> steps.run(Task.of("paying"));
            default -> throw new IllegalStateException("the card service is down");
          }
          return completedStage(steps.step("debit", () -> DONE));
        });
    mesh.result(mesh.submit(Task.of("paying").id("paid")), LONG);

    assertHas("left out 2 of 2 tasks", node.run(0, "retry --all --kind paying"));
    assertHas("retrying paid:1:1", node.run(0, "retry paid:1:1"));
  }

  @Test
  void aBusyWorkerSendsResultsWithItsClaims() throws Exception {
    List<String> ids = IntStream.range(0, 10).mapToObj(i -> mesh.submit(Task.of("busy"))).toList();
    try (Proxy proxy = new Proxy(url())) {
      worker(
          RemoteMesh.at(proxy.url()),
          ONE_SLOT,
          "busy",
          steps -> {
            steps.step("a", () -> {});
            steps.step("b", () -> {});
            return completedStage(DONE);
          });
      ids.forEach(id -> mesh.result(id, scaledSeconds(5)));
      assertEquals(0, proxy.requests.stream().filter(it -> it.contains("/result ")).count());
      assertTrue(proxy.requests.stream().noneMatch(it -> it.matches(".*/reports .*\"results\".*")));
      workers.get(0).close();
    }
  }

  @Test
  void runsShareTheirRequestsAndSurviveALostAnswer() throws Exception {
    int tasks = 150;
    AtomicInteger worked = new AtomicInteger();
    AtomicInteger answered = new AtomicInteger();
    CountDownLatch started = new CountDownLatch(tasks);
    List<String> ids =
        IntStream.range(0, tasks).mapToObj(i -> mesh.submit(Task.of("together"))).toList();
    try (Proxy proxy = new Proxy(url())) {
      proxy.loses = answer -> answer.strip().equals("{}") && answered.incrementAndGet() == 5;
      worker(
          RemoteMesh.at(proxy.url()),
          WorkerOptions.DEFAULT.concurrency(tasks),
          "together",
          steps -> {
            started.countDown();
            started.await();
            for (String name : List.of("a", "b", "c")) {
              steps.step(name, Integer.class, worked::incrementAndGet);
            }
            return completedStage(Bytes.utf8(steps.id()).toArray());
          });
      for (String id : ids) {
        TaskResult result = mesh.result(id, Duration.ofMinutes(1));
        assertEquals(List.of(id, 1), List.of(result.value().asUtf8(), result.attempt()));
      }
      assertEquals(3 * tasks, worked.get());
      assertTrue(
          proxy.requests.stream().anyMatch(it -> it.matches("/v1/work/reports (.*\"id\":){2}.*")));
      workers.get(0).close();
    }
  }

  @Test
  void aWorkerThatIsCutOffStopsItsHandlerBeforeAnotherGetsTheTask() throws Exception {
    try (Proxy proxy = new Proxy(url())) {
      worker(
          RemoteMesh.at(proxy.url()),
          ONE_SLOT.sessionTimeout(scaledSeconds(2)),
          "cut",
          steps -> {
            effects.add("started");
            try {
              gate.acquire();
            } finally {
              effects.add("stopped");
            }
            return completedStage(DONE);
          });
      String id = mesh.submit(Task.of("cut"));
      until(() -> !effects.isEmpty());
      proxy.fail();
      worker(mesh, ONE_SLOT, "cut", steps -> completedStage(effects.toString().getBytes(UTF_8)));
      assertEquals("[started, stopped]", mesh.result(id, LONG).value().asUtf8());
    }
  }

  @Test
  void keepsTheResultOfAStepThroughABrief403() throws Exception {
    AtomicInteger refused = new AtomicInteger();
    AtomicInteger worked = new AtomicInteger();
    try (Proxy proxy = new Proxy(url())) {
      proxy.forbids = request -> request.contains("\"pay\"") && refused.incrementAndGet() <= 4;
      worker(
          RemoteMesh.at(proxy.url()),
          ONE_SLOT,
          "gated",
          steps -> {
            steps.step("pay", Integer.class, worked::incrementAndGet);
            return completedStage(DONE);
          });
      assertEquals(1, mesh.run(Task.of("gated"), LONG).attempt());
      assertEquals(List.of(1, true), List.of(worked.get(), refused.get() > 4));
      workers.get(0).close();
    }
  }

  @Test
  void saysWhenItCanClaimTasksAgain() throws Exception {
    List<String> messages = new CopyOnWriteArrayList<>();
    WorkerLog log = new WorkerLog(messages::add);
    try (Proxy proxy = new Proxy(url())) {
      proxy.loses = answer -> answer.contains("\"back\"");
      worker(RemoteMesh.at(proxy.url()), ONE_SLOT, "back", steps -> completedStage(DONE));
      String id = mesh.submit(Task.of("back"));
      until(() -> messages.toString().contains("cannot claim tasks"));
      proxy.loses = answer -> false;
      mesh.result(id, LONG);
      mesh.run(Task.of("back"), LONG);
      assertHas("the worker can claim tasks again", messages);
      workers.get(0).close();
    } finally {
      log.close();
    }
  }

  @Test
  void survivesALostClaimAndALostAddressWithoutRunningAnythingTwice() throws Exception {
    try (Proxy proxy = new Proxy(url())) {
      worker(
          RemoteMesh.at(proxy.url(), url()),
          WorkerOptions.DEFAULT,
          "moving",
          steps -> {
            effects.add(steps.id());
            if (steps.id().equals("long")) {
              gate.acquire();
            }
            return completedStage(DONE);
          });
      mesh.submit(Task.of("moving").id("long"));
      until(() -> !effects.isEmpty());
      proxy.loses = answer -> answer.contains("\"stray\"");
      assertEquals(1, mesh.run(Task.of("moving").id("stray"), Duration.ofSeconds(8)).attempt());
      proxy.fail();
      gate.release();
      assertEquals(1, mesh.result("long", LONG).attempt());
      assertEquals(List.of("long", "stray"), effects);
    }
  }
}
