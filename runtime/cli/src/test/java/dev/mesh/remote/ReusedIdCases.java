package dev.mesh.remote;

import static dev.mesh.cli.node.TestNode.assertHas;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.cli.node.TestNode;
import dev.mesh.client.RemoteSchedule;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TasksException;
import dev.mesh.task.schedule.Schedule;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Starts an id again at a peer and over HTTP. {@link RemoteClientTest} runs these. */
abstract class ReusedIdCases extends RemoteFixture {

  private static final Signal<String> GO = Signal.of("go", String.class);

  private final Set<String> keys = ConcurrentHashMap.newKeySet();

  private void atEachDoor(String name, BiConsumer<Workflows, Kind<String, String>> check) {
    try (Workflows remote = RemoteWorkflows.at(url())) {
      Map.of("peer", node.mesh().workflows(), "remote", remote)
          .forEach((door, workflows) -> {
            keys.clear();
            check.accept(workflows, Kind.of(name + "-" + door, String.class, String.class));
          });
    }
  }

  private String sync(String order, Steps steps) throws Exception {
    steps.step("work", Boolean.class, () -> keys.add(steps.idempotencyKey()));
    if (order.equals("fail")) {
      throw new PermanentFailure("declined");
    }
    return order.equals("wait") ? steps.signal(GO) : order;
  }

  private static TypedTask<String> task(Kind<String, String> kind, String order) {
    return kind.task(order).id(kind.name()).again();
  }

  private static void assertRefused(String text, Executable call) {
    assertHas(text, assertThrows(RuntimeException.class, call).getMessage());
  }

  @Test
  void eachCallStartsATaskWithNewKeys() {
    atEachDoor(
        "each-call",
        (workflows, kind) -> {
          workflows.handle(kind.exact(), this::sync);
          TypedTask<String> same = task(kind, "a");
          assertRefused("declined", workflows.start(task(kind, "fail"))::result);
          assertEquals("a", workflows.start(same).result());
          assertEquals("a", workflows.start(same).result());
          assertEquals(300_000, workflows.start(task(kind, "b".repeat(300_000))).result().length());
          assertEquals(4, keys.size());
          assertEquals(
              3,
              workflows
                  .search(TaskSearch.all().idPrefix(kind.name() + ":earlier."))
                  .tasks()
                  .size());
        });
  }

  @Test
  void aRequestCountsOnce() {
    atEachDoor(
        "once",
        (workflows, kind) -> {
          workflows.handle(kind.exact(), this::sync);
          TypedTask<String> first = task(kind, "wait").again("first");
          TaskHandle<String> handle = workflows.start(first);
          assertRefused("is open", () -> workflows.start(task(kind, "b")));
          handle.signal(GO, "a");
          assertEquals("a", handle.result());
          assertEquals("a", workflows.start(first).result());
          assertEquals("b", workflows.start(task(kind, "b")).result());
          assertEquals("b", workflows.start(first).result());
          assertRefused(
              "another request id", () -> workflows.start(task(kind, "c").again("first")));
          assertRefused(
              "of the kind",
              () ->
                  workflows.start(
                      Kind.of("echo", String.class, String.class)
                          .task("c")
                          .id(kind.name())
                          .again()));
        });
  }

  @Test
  void aStartWaitsForTheCleanupOfACancelledTask() {
    Request<String, String> ping = Request.of("ping", String.class, String.class);
    atEachDoor(
        "replaced",
        (workflows, kind) -> {
          workflows.handle(
              kind,
              (order, steps) -> {
                try {
                  while (order.equals("wait")) {
                    steps.request(ping).reply("here");
                  }
                  return order + keys;
                } catch (Cancelled e) {
                  steps.uncancellable(() -> {
                    steps.sleep(Duration.ofMillis(200));
                    steps.step("undo", Boolean.class, () -> keys.add("undone"));
                  });
                  throw e;
                }
              });
          TaskHandle<String> handle = workflows.start(task(kind, "wait"));
          handle.request(ping, "");
          handle.cancel();
          assertEquals("b[undone]", workflows.start(task(kind, "b")).result());
        });
  }

  @Test
  void aStuckTaskKeepsItsId() {
    atEachDoor(
        "stuck-id",
        (workflows, kind) -> {
          workflows.handle(
              kind.exact(),
              (order, steps) -> {
                steps.step(
                    Step.of("pay", String.class, () -> "paid")
                        .undo(paid -> {
                          throw new PermanentFailure("no refund");
                        }));
                return sync(order, steps);
              });
          TaskHandle<String> handle = workflows.start(task(kind, "fail"));
          assertRefused("no refund", handle::result);
          assertRefused("is stuck", () -> workflows.start(task(kind, "a")));
          handle.terminate();
          assertThrows(TasksException.class, handle::result);
          assertEquals("a", workflows.start(task(kind, "a")).result());
        });
  }

  @Test
  void theOptionIsNeverIgnored() {
    atEachDoor(
        "no-again",
        (workflows, kind) -> {
          workflows.handle(kind.exact().retries(0), (order, steps) -> steps.run(task(kind, "a")));
          assertRefused("a child cannot have 'again'", workflows.start(kind.task("a"))::result);
          assertRefused("'again'", () -> workflows.signalOrStart(task(kind, "a"), GO, "", "id"));
          assertRefused("no id", () -> workflows.start(kind.task("a").again("request")));
        });
    assertRefused(
        "no 'id'",
        () -> mesh.client().post("/v1/tasks", TestNode.json("kind: echo, startAgain: request")));
    Task task = Task.of("echo").again();
    assertRefused("'again'", () -> task.after("other"));
    assertRefused("'again'", () -> task.agree(3, 2));
    assertRefused("'again'", () -> task.key("k").singleton());
    assertRefused("'again'", () -> Schedule.of("again", "@daily", task));
    assertRefused(
        "'again'", () -> mesh.schedules().put(RemoteSchedule.of("again", "@daily", task)));
    assertRefused("request id", () -> task.again(""));
    assertRefused(
        "startAgain",
        () -> mesh.client().post("/v1/tasks", TestNode.json("kind: echo, startAgain: true")));
  }

  @Test
  void batchesAndCommandsStartAgain() {
    Task task = Task.of("echo").id("sync-42").again();
    for (String text : List.of("a", "b")) {
      assertEquals(Map.of(), mesh.submitAll(List.of(task.payload(text))));
      assertEquals(text, mesh.result(task.id(), LONG).value().asUtf8());
    }
    assertEquals(
        "c",
        node.mesh()
            .tasks()
            .submit(task.payload("c"))
            .toCompletableFuture()
            .join()
            .value()
            .asUtf8());
    String submit = "submit --kind echo --id sync-42 --wait 1m ";
    assertHas("monday", node.run(0, submit + "--again --request-id r --payload monday"));
    assertHas("friday", node.run(0, submit + "--again --payload friday"));
    assertHas("friday", node.run(0, submit + "--again --request-id r --payload monday"));
    assertHas("needs --again", node.run(2, submit + "--request-id r"));
  }
}
