package dev.mesh.task.service;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.MeshOfOne;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs handlers with steps at a mesh with one peer, which runs one task at a time. */
class DurableStepsTest {
  @TempDir static Path folder;
  private static MeshOfOne app;
  private static Tasks tasks;

  /** The steps that have run, in order. */
  private final List<String> ran = new CopyOnWriteArrayList<>();

  @BeforeAll
  static void start() throws Exception {
    app = MeshOfOne.start(folder, "mesh.tasks.slots = 1");
    tasks = get(app.mesh().ready()).tasks();
  }

  @AfterAll
  static void stop() {
    app.close();
  }

  private static <T> T get(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(90, TimeUnit.SECONDS);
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
        .atMost(Duration.ofSeconds(60))
        .until(
            () -> {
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
}
