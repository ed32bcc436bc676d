package dev.mesh.remote;

import static dev.mesh.cli.node.TestNode.assertHas;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.node.TestNode;
import dev.mesh.client.RemoteSchedule;
import dev.mesh.client.operator.Alert;
import dev.mesh.client.operator.Alerts;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.mcp.TestAgent;
import dev.mesh.protocols.tasks.workflows.ChildProxies;
import dev.mesh.task.KeyPage;
import dev.mesh.task.KeySearch;
import dev.mesh.task.Task;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.Tasks;
import dev.mesh.task.json.NewTask;
import dev.mesh.wire.Wire;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses keys and tenants through HTTP, MCP, schedules and the command line. */
abstract class KeyCases extends RemoteFixture {

  private static Workflows workflows() {
    return node.mesh().workflows();
  }

  private static List<Alert> alerts(String type) {
    return Wire.read(mesh.client().get("/v1/status"), Alerts.class).listed().stream()
        .filter(it -> it.type().equals(type))
        .toList();
  }

  private static List<String> rowsOf(String command) {
    return node.run(0, command).lines().map(it -> it.strip().replaceAll(" +", " ")).toList();
  }

  /** Handles a kind that appends its payload to the state of its key. */
  private static Kind<String, String> appending(String name, AtomicBoolean isBroken) {
    Kind<String, String> kind = Kind.of(name, String.class, String.class).retries(0);
    workflows()
        .handle(
            kind,
            (text, steps) -> {
              if (text.equals("!") && isBroken.get()) {
                throw new IllegalStateException("the printer is jammed");
              }
              String all = steps.keyState(String.class).orElse("") + text;
              steps.setKeyState(all);
              return all;
            });
    return kind;
  }

  @Test
  void aBatchKeepsTheOrderOfAKey() {
    Kind<String, String> kind = appending("appended", new AtomicBoolean());
    List<String> parts = IntStream.range(0, 30).mapToObj(i -> i + ",").toList();
    List<Task> tasks = parts.stream().map(it -> kind.task(it).key("batch").untyped()).toList();

    assertEquals(Map.of(), mesh.submitAll(tasks));

    mesh.result(tasks.get(29).id(), LONG);
    assertEquals(Optional.of(String.join("", parts)), mesh.key("batch").stateAs(String.class));
  }

  @Test
  void tasksThatChangeOnlyTheStateShareAClaim() {
    countInBatches(workflows(), "counted-embedded");
    try (Workflows remote = RemoteWorkflows.at(url())) {
      countInBatches(remote, "counted-outside");
    }
  }

  private static void countInBatches(Workflows door, String name) {
    Kind<Integer, Integer> kind = Kind.of(name, Integer.class, Integer.class).onlyState();
    List<Task> tasks =
        IntStream.rangeClosed(1, 100).mapToObj(i -> kind.task(i).key(name).untyped()).toList();
    assertEquals(Map.of(), mesh.submitAll(tasks));
    Set<Long> tokens = ConcurrentHashMap.newKeySet();

    door.handle(
        kind,
        (number, steps) -> {
          tokens.add(steps.token());
          int sum = steps.keyState(Integer.class).orElse(0) + number;
          steps.setKeyState(sum);
          return sum;
        });

    assertEquals(5050, mesh.result(tasks.get(99).id(), LONG).as(Integer.class));
    assertEquals(1275, mesh.result(tasks.get(49).id(), LONG).as(Integer.class));
    assertEquals(Optional.of(5050), mesh.key(name).stateAs(Integer.class));
    assertTrue(tokens.size() < tasks.size(), name);
  }

  /** Handles a kind that appends the first letter of its payload to the state of its key. */
  private static Kind<String, String> spelling(String name) {
    Kind<String, String> kind = Kind.of(name, String.class, String.class);
    workflows()
        .handle(
            kind,
            (text, steps) -> {
              String all = steps.keyState(String.class).orElse("") + text.charAt(0);
              steps.setKeyState(all);
              return all;
            });
    return kind;
  }

  @Test
  void callsThatDoNotWaitKeepTheOrderOfAKeyBehindLargePayloads() {
    Kind<String, String> kind = spelling("spelled");
    Signal<String> note = Signal.of("note", String.class);
    try (Workflows remote = RemoteWorkflows.at(url())) {
      for (Workflows door : List.of(workflows(), remote)) {
        String key = door.equals(remote) ? "spelled-over-http" : "spelled-embedded";
        List<CompletionStage<TaskHandle<String>>> calls =
            List.of(
                door.startAsync(kind.task("a".repeat(3 << 20)).key(key)),
                door.signalOrStartAsync(kind.task("b").key(key), note, "small", "1"),
                door.signalOrStartAsync(kind.task("c").key(key), note, "x".repeat(3 << 20), "2"),
                door.startAsync(kind.task("d").key(key)));

        assertEquals(
            List.of("a", "ab", "abc", "abcd"),
            calls.stream().map(it -> it.toCompletableFuture().join().result()).toList());
      }
    }
  }

  @Test
  void laterCallsStayBehindAnEmbeddedBatchWithALargePayload() {
    Kind<String, String> kind = spelling("chunked");
    Function<String, Task> task = text -> kind.task(text).key("chunks").untyped();
    Tasks tasks = node.mesh().tasks();

    tasks.enqueueAll(List.of(task.apply("a".repeat(3 << 20)), task.apply("b")));
    tasks.enqueue(task.apply("c"));
    tasks.enqueueAll(List.of(task.apply("d".repeat(3 << 20)), task.apply("e")));
    workflows()
        .signalOrStartAsync(kind.task("f").key("chunks"), Signal.of("note", String.class), "", "1");

    assertEquals("abcdefg", workflows().start(kind.task("g").key("chunks")).result());
  }

  @Test
  void theAnswersOfABatchNameReplacedAndDroppedTasks() {
    Task task = Task.of("nobody").key("rivals");
    mesh.submit(task.id("a").debounce());
    List<JsonNode> answers =
        mesh.client()
            .postLines(
                "/v1/tasks",
                Stream.of(
                        task.id("b").debounce(), task.id("c").singleton(), task.id("d").singleton())
                    .map(NewTask::write)
                    .toList());

    assertEquals(
        Stream.of(
                "id: rivals~b, status: queued, replaces: rivals~a",
                "id: rivals~c, status: queued",
                "id: rivals~d, status: cancelled, supersededBy: rivals~c")
            .map(TestNode::json)
            .toList(),
        answers);
    assertHas("supersededBy rivals~b", node.run(0, "task rivals~a"));
    assertHas("head:    rivals~b\nwaiting: 1\n         rivals~c", node.run(0, "serial rivals"));
  }

  @Test
  void theCommandSaysThatARepeatedTaskDoesNotRunAgain() {
    String submit = "submit --kind=echo --serial-key=repeated --id=a";
    node.run(0, submit + " --wait=30s");
    assertHas("has completed already", node.run(0, submit));
  }

  @Test
  void theCommandSaysWhichTaskHasGivenWay() {
    String submit = "submit --kind=nobody --serial-key=typed --serial-mode=";
    assertHas("typed~a", node.run(0, submit + "debounce --id=a"));
    assertHas("the task replaces typed~a", node.run(0, submit + "debounce --id=b"));
    node.run(0, submit + "singleton --id=c");
    assertHas("dropped in favour of typed~c", node.run(0, submit + "singleton --id=d"));
    assertHas("task 'typed~c' runs in its place", node.run(1, submit + "singleton --wait=30s"));
    assertHas("debounce", node.run(2, submit + "other"));
    assertHas("need a key", node.run(2, "submit --kind=echo --serial-mode=debounce"));
  }

  @Test
  void commandsWaitForTasksWhoseIdsHaveGainedAKey(@TempDir Path folder) throws IOException {
    String line = "{\"kind\":\"sleep\",\"payload\":\"1ms\",\"serialKey\":\"filed\"%s}\n";
    Path file =
        Files.writeString(
            folder.resolve("tasks"), line.formatted("") + line.formatted(",\"id\":\"b\""));

    assertHas("\"id\":\"filed~b\"", node.run(0, "run --json --keep-order", file.toString()));
    assertHas(
        "id        filed~c",
        node.run(0, "submit --kind=echo --serial-key=filed --id=c --wait=30s"));
  }

  @Test
  void aListGoesOnAfterAnIdWhoseKeyIsANumber() {
    Stream.of("a", "b").forEach(id -> mesh.run(Task.of("echo").key("42").id(id), LONG));

    for (TaskSearch search :
        List.of(
            TaskSearch.all().idPrefix("42~").limit(1),
            TaskSearch.all().kind("echo").newestFirst().limit(1))) {
      TaskPage first = mesh.search(search);
      TaskPage second = mesh.search(search.after(first.next().orElseThrow()));
      assertNotEquals(first.tasks().get(0).view().id(), second.tasks().get(0).view().id());
    }
  }

  @Test
  void aBlockedKeyIsAnAlertWithTheWaysOut() {
    AtomicBoolean isBroken = new AtomicBoolean(true);
    Kind<String, String> kind = appending("printing", isBroken);
    for (String key : List.of("skipped", "retried")) {
      Stream.of("a", "!", "b")
          .forEach(it -> workflows().start(kind.task(it).key(key).id(it.replace("!", "bad"))));
    }

    until(() -> alerts(Alert.BLOCKED_KEY).size() == 2);
    assertHas("mesh skip --mesh %s 'skipped~bad'".formatted(url()), node.run(0, "status"));
    assertEquals(
        List.of("key failed head", "retried retried~bad", "skipped skipped~bad"), rowsOf("serial"));
    assertHas(
        "mesh_alert{subject=\"retried\",type=\"blocked-key\"} 1.0",
        new String(mesh.client().read("/metrics").body(), UTF_8));
    assertHas("retried~bad (failed: retry it, or skip it)", node.run(0, "serial retried"));
    assertHas("blocks no key", node.run(1, "skip skipped~b"));

    assertEquals("skipped skipped~bad", node.run(0, "skip skipped~bad"));
    isBroken.set(false);
    assertHas("skipped~bad", node.run(1, "retry skipped~bad"));
    assertHas(
        "left out 1 of 2 tasks, because they have passed their keys on",
        node.run(0, "retry --all --kind=printing"));
    assertEquals("ab", workflows().task(kind, "skipped~b").result());
    assertEquals("a!b", workflows().task(kind, "retried~b").result());
    assertEquals("no key is blocked", node.run(0, "serial"));
  }

  @Test
  void anOperatorFindsLargeStatesAndDeletesThem() {
    Kind<String, String> kind = appending("stored", new AtomicBoolean());
    for (int i = 1; i <= 5; i++) {
      workflows().start(kind.task("x".repeat(10 * i)).key("shelf-" + i)).result();
    }
    KeySearch largest = KeySearch.all().prefix("shelf-").largestFirst().limit(3);
    KeyPage first = mesh.keys(largest);
    KeyPage last = mesh.keys(largest.after(first.after().orElseThrow()));

    assertEquals(
        List.of("shelf-5", "shelf-4", "shelf-3", "shelf-2", "shelf-1"),
        Stream.concat(first.keys().stream(), last.keys().stream())
            .map(KeyPage.Entry::key)
            .toList());
    assertEquals(Optional.empty(), last.after());
    assertEquals(first, node.mesh().tasks().keys(largest).toCompletableFuture().join());
    assertHas("add --after=shelf-2", node.run(0, "serial --prefix shelf- --limit 2"));
    assertHas("no cursor of a list by size", node.run(2, "serial --largest --after shelf-2"));
    assertTrue(mesh.keySpace().orElseThrow().stateBytes() >= 150);
    until(() -> node.run(0, "status").contains("% of the space for tasks"));
    assertHas(
        "mesh_key_bytes{of=\"states\"}", new String(mesh.client().read("/metrics").body(), UTF_8));

    long version = first.keys().get(0).stateVersion();
    mesh.deleteKeyState("shelf-5", version);
    assertEquals("new", workflows().start(kind.task("new").key("shelf-5")).result());
    assertHas(
        "its version is", node.run(1, "serial shelf-5 --delete-state --state-version " + version));
    assertEquals("key shelf-5 has no state now", node.run(0, "serial shelf-5 --delete-state"));
    assertEquals("no key matches", node.run(0, "serial --prefix shelf-5"));
  }

  @Test
  void aFailedChildWithAKeyIsRetriedByItsStandIn() {
    AtomicBoolean isBroken = new AtomicBoolean(true);
    Kind<String, String> child = appending("called", isBroken);
    Kind<String, String> parent = Kind.of("calling", String.class, String.class).retries(0);
    workflows().handle(parent, (text, steps) -> steps.run(child.task(text).key("callee")));
    workflows().start(parent.task("!").id("caller"));
    assertEquals(TaskStatus.FAILED, mesh.await("caller", LONG).status());

    until(() -> alerts(Alert.FAILURES).stream().anyMatch(it -> it.subject().equals("calling")));
    Map<String, String> remedies =
        alerts(Alert.FAILURES).stream().collect(Collectors.toMap(Alert::subject, Alert::remedy));
    assertHas("'mesh retry ID' names the way", remedies.get("called"));
    assertFalse(remedies.containsKey(ChildProxies.KIND));

    isBroken.set(false);
    String failed = mesh.search(TaskSearch.all().idPrefix("callee~")).tasks().get(0).view().id();
    assertHas("retry 'caller:called', which starts it again", node.run(1, "retry", failed));
    node.run(0, "retry caller caller:called");
    assertEquals("!", workflows().task(parent, "caller").result());
  }

  @Test
  void aBackfillGivesEachPastTimeOneTask() {
    node.run(
        0,
        "schedule add @daily --name=past --kind=echo --payload=1 --serial-key=days --overlap=skip --paused");
    assertTrue(mesh.schedules().status("past").orElseThrow().paused());
    Instant first = Instant.parse("2020-01-01T00:00:00Z");
    String backfill = "schedule backfill past --from=%s --to=2020-01-02T00:00:00Z".formatted(first);
    assertHas("allow the overlap", node.run(1, backfill));
    assertHas("past:" + first, node.run(0, backfill + " --allow-overlap"));

    mesh.schedules().putPaused(RemoteSchedule.of("past", "@daily", Task.of("echo", 2).key("days")));
    List<String> tasks =
        mesh.schedules().backfill("past", first, first.plus(Duration.ofDays(2)), false);
    assertEquals(
        List.of(1, 1, 2),
        tasks.stream()
            .map(id -> mesh.result(id, Duration.ofMinutes(2)).as(Integer.class))
            .toList());
    mesh.schedules().remove("past");
    assertHas("there is no schedule", node.run(1, backfill));
  }

  @Test
  void aScheduleGivesItsRunsAKey() {
    node.run(
        0, "schedule add @yearly --name=keyed --kind=nobody --serial-key=nightly --overlap=skip");
    String id = mesh.schedules().runNow("keyed");

    assertTrue(id.startsWith("nightly~keyed:"), id);
    assertEquals(Optional.of(id), mesh.key("nightly").head());
    assertHas(id, node.run(0, "schedule show keyed"));
    assertHas("skips overlapping runs", node.run(1, "schedule run keyed"));
    mesh.cancel(id);
    String next = mesh.schedules().runNow("keyed");
    assertEquals(Optional.of(next), mesh.key("nightly").head());
    mesh.schedules().remove("keyed");
  }

  @Test
  void listsTheTenants() {
    Stream.of("large", "large", "small")
        .forEach(it -> node.run(0, "submit --kind=rented --tenant=" + it));

    assertEquals(
        List.of("large rented 2", "small rented 1"),
        rowsOf("tenants").stream().filter(it -> it.contains("rented")).toList());
  }

  @Test
  void anAgentWaitsForAKeyedTask() {
    TestAgent agent = new TestAgent(mesh.client(), "agent=keys");
    JsonNode task =
        agent.call("task_submit", "id: a, kind: echo, payload: hi, serialKey: chat, wait: 20s");

    assertEquals("chat~a", task.path("id").asText());
    assertEquals("hi", task.path("result").asText());
  }

  @Test
  void everyDoorAcceptsAClientsOwnFieldWithANewName() {
    String task = "kind: echo, limits { cpu: 2 }, serialKeys: [a], id: own-";
    assertHas(
        "'limits' is not an array",
        mesh.client().post("/v1/tasks", TestNode.json(task + 1)).get("warning"));
    assertHas(
        "did you mean 'serialKey'?",
        mesh.client()
            .postLines("/v1/tasks", List.of(TestNode.json(task + 2)))
            .get(0)
            .get("warning"));
    JsonNode answer = new TestAgent(mesh.client(), "agent=keys").call("task_submit", task + 3);
    assertEquals("own-3", answer.path("id").asText());
    assertHas("'limits'", answer.get("warnings"));
  }
}
