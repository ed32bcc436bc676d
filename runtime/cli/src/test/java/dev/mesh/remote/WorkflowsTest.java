package dev.mesh.remote;

import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.Mesh;
import dev.mesh.MeshOfOne;
import dev.mesh.cli.client.Ports;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorker;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.KindHandler;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The same typed program at a started peer and outside the mesh. */
@Tag("lane2")
class WorkflowsTest {

  private static Mesh mesh;
  private static String url;
  private static Map<String, Workflows> doors;

  static final class OutOfStock extends Exception {
    private static final long serialVersionUID = 1L;
    final int missing;

    OutOfStock(int missing) {
      this.missing = missing;
    }
  }

  @BeforeAll
  static void start(@TempDir Path folder) {
    int port = Ports.free();
    mesh = Mesh.builder(folder).httpPort(port).set("mesh.tasks.slots", 1).start();
    url = "http://127.0.0.1:" + port;
    doors = Map.of("peer", mesh.workflows(), "outside", RemoteWorkflows.at(url));
  }

  @AfterAll
  static void stop() {
    doors.get("outside").close();
    doors.get("peer").close();
    assertTrue(mesh.system().whenTerminated().isCompleted());
  }

  @ParameterizedTest
  @ValueSource(strings = {"peer", "outside"})
  void theExceptionOfAResultShowsTheHandlersStack(String door) {
    Kind<Void, Void> book = Kind.of("book-" + door, Void.class, Void.class).retries(0);
    doors
        .get(door)
        .handle(
            book,
            (none, steps) -> {
              throw new IllegalStateException("cannot book", new OutOfStock(1));
            });
    TaskHandle<Void> task = doors.get(door).start(book.task(null));

    String shown = assertThrows(TasksException.class, task::result).getSuppressed()[0].toString();
    assertTrue(shown.contains("Caused by: " + OutOfStock.class.getName() + "\n\tat "), shown);
  }

  @ParameterizedTest
  @ValueSource(strings = {"peer", "outside"})
  void aCancelInterruptsTheStepOfAKeptExactRunAndUndoesIt(String door) throws Exception {
    Kind<Void, String> saga =
        Kind.of("saga-" + door, Void.class, String.class).exact().keepAlive(1);
    CompletableFuture<String> charged = new CompletableFuture<>();
    CompletableFuture<String> refunded = new CompletableFuture<>();
    doors
        .get(door)
        .handle(
            saga,
            (none, steps) -> {
              steps.sleep(Duration.ZERO);
              return steps.step(
                  Step.of(
                          "pay",
                          String.class,
                          () -> {
                            charged.complete(steps.idempotencyKey());
                            return new CompletableFuture<String>().get();
                          })
                      .undo(was -> steps.step("refund", () -> refunded.complete(was.key()))));
            });
    TaskHandle<String> task = doors.get(door).start(saga.task(null));
    String key = charged.get(SOON.toSeconds(), TimeUnit.SECONDS);

    task.cancel();

    assertThrows(TasksException.class, () -> task.result(SOON));
    assertEquals(TaskStatus.CANCELLED, task.view().status());
    assertEquals(key, refunded.getNow("no refund"));
  }

  @Test
  void aStoppingWorkerHandsAnExactTaskOverBetweenTwoSteps() throws Exception {
    Kind<Void, String> payroll = Kind.of("payroll", Void.class, String.class).exact();
    CountDownLatch begun = new CountDownLatch(1);
    CountDownLatch stopping = new CountDownLatch(1);
    Function<String, Handler<Void, String>> code =
        worker ->
            (none, steps) -> {
              Step<String> pay =
                  Step.of(
                          "pay",
                          String.class,
                          () -> {
                            begun.countDown();
                            stopping.await();
                            return worker;
                          })
                      .atMostOnce();
              return steps.withId(1).step(pay) + " " + steps.withId(2).step(pay);
            };
    TaskHandle<String> task = doors.get("outside").start(payroll.task(null));
    try (RemoteWorker old = RemoteWorker.of(RemoteMesh.at(url))) {
      old.handle(payroll.name(), new KindHandler<>(payroll, code.apply("old")));
      assertTrue(begun.await(SOON.toSeconds(), TimeUnit.SECONDS));
      Thread closer = new Thread(() -> old.close(SOON));
      closer.start();
      // A closing worker tells its runs before it waits for anything.
      await().until(closer::getState, Thread.State.TIMED_WAITING::equals);
      stopping.countDown();
    }
    doors.get("outside").handle(payroll, code.apply("new"));

    assertEquals("old new", task.result(SOON));
  }

  @Test
  void anOutsideWorkerRunsTheTaskThatItsOnlySlotWaitsFor() throws Exception {
    Workflows workflows = doors.get("outside");
    Kind<Integer, Integer> sum = Kind.of("sum", Integer.class, Integer.class).concurrency(1);
    workflows.handle(
        sum,
        (last, steps) ->
            last == 0
                ? 0
                : last
                    + steps.step(
                        "rest", Integer.class, () -> workflows.start(sum.task(last - 1)).result()));

    assertEquals(3, workflows.start(sum.task(2)).result(SOON));
  }

  @Test
  void outsideWorkersOfTwoKindsEndACycleOfWaits() throws Exception {
    Workflows workflows = doors.get("outside");
    Kind<Integer, String> ping = Kind.of("ping", Integer.class, String.class).concurrency(1);
    Kind<Integer, String> pong = Kind.of("pong", Integer.class, String.class).concurrency(1);
    workflows.handle(
        ping, (left, steps) -> left == 0 ? "out" : workflows.start(pong.task(left)).result());
    workflows.handle(pong, (left, steps) -> workflows.start(ping.task(left - 1)).result());

    assertEquals("out", workflows.start(ping.task(2)).result(SOON));
  }

  @Test
  void anOutsideWorkerLogsAWaitThroughAnotherThread() throws Exception {
    Workflows workflows = doors.get("outside");
    Kind<Boolean, String> nest = Kind.of("nest", Boolean.class, String.class).concurrency(1);
    workflows.handle(
        nest,
        (isOuter, steps) -> {
          FutureTask<String> inner =
              new FutureTask<>(() -> workflows.start(nest.task(false).id("inner")).result());
          if (isOuter) {
            new Thread(inner).start();
          }
          return isOuter ? inner.get() : "done";
        });
    CompletableFuture<String> logged = new CompletableFuture<>();
    WorkerLog log =
        new WorkerLog(text -> {
          if (text.contains("another thread waits")) {
            logged.complete(text);
          }
        });
    TaskHandle<String> outer = workflows.start(nest.task(true));
    try {
      String text = logged.get(SOON.toSeconds(), TimeUnit.SECONDS);
      assertTrue(text.contains("task 'inner', which needs a slot"), text);
    } finally {
      log.close();
      outer.cancel();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"peer", "outside"})
  void aParentGetsItsChildsExceptionAndASignal(String door) throws Exception {
    Workflows workflows = doors.get(door);
    Kind<Integer, Void> pack = Kind.of("pack-" + door, Integer.class, Void.class).retries(1);
    Kind<Integer, String> order = Kind.of("order-" + door, Integer.class, String.class);
    Signal<String> decided = Signal.of("decided", String.class);
    AtomicInteger tries = new AtomicInteger();
    workflows.handle(
        pack,
        (count, steps) -> {
          throw new OutOfStock(count + tries.incrementAndGet());
        });
    workflows.handle(
        order,
        (count, steps) -> {
          try {
            steps.run(pack.task(count));
            return "packed";
          } catch (OutOfStock e) {
            steps.publish(e.missing);
            return steps.signal(decided) + " " + e.missing;
          }
        });

    TaskHandle<String> task = workflows.start(order.task(10).id(door));
    await().until(() -> task.state(Integer.class), Optional.of(12)::equals);
    assertThrows(TimeoutException.class, () -> task.result(Duration.ofMillis(1)));
    CompletionStage<String> result = task.resultAsync();
    task.signal(decided, "wait for");
    assertEquals("wait for 12", result.toCompletableFuture().get());

    assertEquals(
        TasksException.Code.CONFLICT, codeOf(() -> workflows.start(order.task(11).id(door))));
    assertEquals(TasksException.Code.NOT_FOUND, codeOf(workflows.task(order, "unknown")::result));
    assertEquals(
        TasksException.Code.NOT_COMPLETED,
        codeOf(workflows.task(pack, door + ":pack-" + door)::result));
  }

  private static TasksException.Code codeOf(Runnable call) {
    return assertThrows(TasksException.class, call::run).code();
  }

  @ParameterizedTest
  @ValueSource(strings = {"peer", "outside"})
  void aKindRunsAsManyAtATimeAsItsConcurrencySays(String door) throws Exception {
    Workflows workflows = doors.get(door);
    Kind<Void, Integer> wide = Kind.of("wide-" + door, Void.class, Integer.class);
    AtomicInteger running = new AtomicInteger();
    CountDownLatch gate = new CountDownLatch(1);
    workflows.handle(
        wide,
        (none, steps) -> {
          int together = running.incrementAndGet();
          gate.await();
          running.decrementAndGet();
          return together;
        });
    List<CompletableFuture<Integer>> results =
        Stream.generate(() ->
                workflows
                    .startAsync(wide.task(null))
                    .thenCompose(TaskHandle::resultAsync)
                    .toCompletableFuture())
            .limit(100)
            .toList();
    try {
      await().until(running::get, it -> it >= 64);
      mesh.tasks().submit(Task.of("echo")).toCompletableFuture().get(); // the shared slot is free
    } finally {
      gate.countDown();
    }
    assertEquals(64, Collections.max(results.stream().map(CompletableFuture::join).toList()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"peer", "outside"})
  void aStepThatHangsInASocketTimesOutAndGoesOnFromItsCheckpoint(String door) throws Exception {
    Workflows workflows = doors.get(door);
    Kind<Void, Integer> load = Kind.of("load-" + door, Void.class, Integer.class);
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Socket socket = new Socket(silent.getInetAddress(), silent.getLocalPort())) {
      Step.Resumable<Integer> work =
          checkpoint -> {
            Optional<Integer> row = checkpoint.load(Integer.class);
            if (row.isPresent()) {
              return row.get();
            }
            checkpoint.save(4_200);
            return socket.getInputStream().read();
          };
      workflows.handle(
          load,
          (none, steps) ->
              steps.step(
                  Step.resumable("rows", Integer.class, work).timeout(Duration.ofMillis(500))));
      assertEquals(4_200, workflows.start(load.task(null)).result(SOON));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"peer", "outside"})
  void theKindsPolicyHoldsForAnUntypedSubmitter(String door) throws Exception {
    Workflows workflows = doors.get(door);
    Kind<Void, Integer> hangs = Kind.of("hangs-" + door, Void.class, Integer.class);
    workflows.handle(
        hangs.timeout(Duration.ofSeconds(1)),
        (none, steps) -> {
          new CountDownLatch(steps.attempt() == 1 ? 1 : 0).await();
          return steps.attempt();
        });
    assertTrue(
        mesh.tasks().submit(Task.of(hangs.name())).toCompletableFuture().get().as(Integer.class)
            > 1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"peer", "outside"})
  void signalsWithStagesKeepTheirOrder(String door) {
    Kind<Void, String> all = Kind.of("all-" + door, Void.class, String.class);
    Signal<Integer> next = Signal.of("next", Integer.class);
    TaskHandle<String> task = doors.get(door).start(all.task(null));
    List<Integer> sent = IntStream.range(0, 30).boxed().toList();
    sent.forEach(it -> task.signalAsync(next, it));
    doors
        .get(door)
        .handle(
            all,
            (none, steps) -> {
              List<Integer> taken = new ArrayList<>();
              while (taken.size() < sent.size()) {
                taken.add(steps.signal(next));
              }
              return taken.toString();
            });
    assertEquals(sent.toString(), task.result());
  }

  @Test
  void refusesASecondPeerInTheSameFolder() {
    Path used = Path.of(mesh.system().settings().config().getString("mesh.data-dir"));
    String message = assertThrows(StoreException.class, () -> Mesh.start(used)).getMessage();
    assertTrue(message.contains("in use by another peer of this JVM"), message);
  }

  @Test
  void closingLeavesABorrowedActorSystemAlone(@TempDir Path folder) {
    try (MeshOfOne app = MeshOfOne.start(folder, "")) {
      app.mesh().close();
      app.mesh().workflows().close();
      assertEquals(app.mesh(), app.mesh().ready().toCompletableFuture().join());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"peer", "outside"})
  void aHandlerReachesTasksThroughItsWorker(String door) throws Exception {
    Kind<Void, String> echo = Kind.of("echo-" + door, Void.class, String.class).exact();
    Signal<String> word = Signal.of("word", String.class);
    Handler<Void, String> code =
        (none, steps) -> {
          steps.signalTask("tell", steps.id(), word, "found " + steps.cancelTask("stop", "none"));
          return steps.signal(word) + " " + steps.headersOf(word);
        };
    doors.get(door).handle(echo, code);

    TaskHandle<String> task = doors.get(door).start(echo.task(null).header("user", "ada"));
    assertEquals("found false {user=ada}", task.result(SOON));
  }
}
