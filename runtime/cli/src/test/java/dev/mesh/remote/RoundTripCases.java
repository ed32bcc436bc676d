package dev.mesh.remote;

import static dev.mesh.cli.node.TestNode.assertHas;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedStage;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.cli.node.TestNode;
import dev.mesh.client.ClientException;
import dev.mesh.client.RemoteSchedule;
import dev.mesh.client.worker.RemoteWorker;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.mcp.TestAgent;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.task.HandlerRegistry;
import dev.mesh.task.Task;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.json.NewTask;
import dev.mesh.task.ledger.TaskContents;
import dev.mesh.task.schedule.Schedule;
import dev.mesh.wire.Wire;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends a {@link FullTask} through every door, and reads it at every exit. A door has lost nothing
 * if the ledger takes the original for the same task; the first test shows that the ledger notices
 * any difference.
 */
abstract class RoundTripCases extends RemoteFixture {

  /** A verified task cannot have these. */
  private static final Set<String> UNKEYED = Set.of("key", "mode", "keyTtl", "keyWait", "limits");

  /** A verified task. Only an application that embeds a peer can avoid peers. */
  private static final Set<String> VERIFIED = plus(UNKEYED, "avoided");

  /** A task that workers get as it is, and not as several runs. */
  private static final Set<String> PLAIN = Set.of("avoided", "agreement");

  /**
   * These may differ in a repeated submission, or are in the id, so {@link #assertStored} reads
   * them.
   */
  private static final Set<String> NOT_COMPARED =
      Set.of("id", "key", "notBefore", "deadline", "traceparent", "tracestate", "headers");

  private static Set<String> plus(Set<String> names, String... more) {
    return Stream.concat(names.stream(), Stream.of(more)).collect(Collectors.toSet());
  }

  private static Tasks tasks() {
    return node.mesh().tasks();
  }

  private static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  private static Task full(String id, Set<String> empty) {
    return new FullTask(id, empty, "").task;
  }

  private static TestAgent agent() {
    return new TestAgent(mesh.client(), "agent=round-trip");
  }

  @BeforeEach
  void endPredecessors() {
    FullTask.PREDECESSORS.forEach(id -> mesh.run(Task.of("echo").id(id), LONG));
  }

  @Test
  void theLedgerKeepsEveryField() {
    for (Set<String> empty : List.of(UNKEYED, Set.of("agreement"))) {
      String id = "kept-" + empty.size();
      FullTask original = new FullTask(id, empty, "");
      join(tasks().enqueue(original.task));
      assertStored(original.task);
      for (String leaf : original.leaves) {
        Tasks.Outcome other =
            join(tasks().enqueueAll(List.of(new FullTask(id, empty, leaf).task))).get(0);
        assertEquals(
            Optional.of(TasksException.Code.CONFLICT).filter(any -> !NOT_COMPARED.contains(leaf)),
            other.refusal().map(TasksException::code),
            leaf);
      }
    }
  }

  @Test
  void theLedgersCodecKeepsEveryField() {
    Task task = full("coded", PLAIN);
    BinaryWriter out = new BinaryWriter(64);
    TaskContents.of(task).writeTo(out);
    TaskContent read = TaskContent.readFrom(new BinaryReader(out.done()));
    assertEquals(read.digest(), TaskContent.of(read.readSpec(), read.payload()).digest());
    assertEquals(task.metadata(), TaskContents.metadataOf(read));
  }

  @Test
  void everyDoorPassesEveryField(@TempDir Path folder) {
    Map<String, Consumer<Task>> doors =
        Map.of(
            "client", mesh::submit,
            "batch", task -> assertEquals(Map.of(), mesh.submitAll(List.of(task))),
            "http", task -> mesh.client().post("/v1/tasks", NewTask.write(task)),
            "mcp", task -> agent().call("task_submit", NewTask.write(task).toString()),
            "file", task -> runFile(task, folder));
    doors.forEach((name, door) -> {
      for (Set<String> empty : List.of(VERIFIED, PLAIN)) {
        Task task = full(name + empty.size(), empty);
        door.accept(task);
        assertStored(task);
      }
    });
  }

  /** The task cannot complete, so this cancels it to end the command. */
  private static void runFile(Task task, Path folder) {
    Thread cancel = new Thread(() -> until(() -> isCancelled(task.id())));
    try {
      Path file = Files.writeString(folder.resolve("task.jsonl"), NewTask.write(task).toString());
      cancel.start();
      node.run(5, "run", file.toString());
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static boolean isCancelled(String id) {
    return ClientException.unless("not-found", () -> mesh.cancel(id)).isPresent();
  }

  @Test
  void theCommandLineHasAnOptionForEveryField(@TempDir Path folder) throws IOException {
    for (Set<String> empty : List.of(VERIFIED, PLAIN)) {
      // Only a child can wait for a key.
      submitByOptions(
          full(
              "typed" + empty.size(),
              plus(empty, "notBefore", "deadline", "traceparent", "tracestate", "keyWait")),
          folder);
    }
  }

  private static String limitOption(JsonNode limit) {
    return "%s=%s/%s"
        .formatted(limit.get("key").asText(), limit.get("max"), limit.get("per").asText());
  }

  private static void submitByOptions(Task task, Path folder) throws IOException {
    Path payload = Files.write(folder.resolve("payload"), task.payload().toArray());
    List<String> options = new ArrayList<>(List.of("--not-before=1h", "--deadline=2h"));
    for (Map.Entry<String, JsonNode> field : NewTask.write(task).properties()) {
      JsonNode it = field.getValue();
      String name = field.getKey().replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT);
      options.add(
          switch (name) {
            case "payload-base64" -> "--payload=@" + payload;
            case "backoff" ->
                "--backoff=%s..%s".formatted(it.get("first").asText(), it.get("longest").asText());
            case "limit" -> "--limit=" + limitOption(it);
            case "limits" -> "--limits=" + limitOption(it.get(0));
            case "fair-tenant", "fair-weight" ->
                "--" + name.replace("fair-", "") + "=" + it.asText();
            case "tags" -> "--tag=name=" + it.get("name").asText();
            case "task-headers" -> "--header=name=" + it.get("name").asText();
            case "agree" -> "--agree=%s/%s".formatted(it.get("matching"), it.get("of"));
            default -> "--" + name + "=" + (it.isArray() ? it.get(0) : it).asText();
          });
    }
    node.run(0, "submit", options.toArray(String[]::new));
    assertRepeats(task);
    TaskDetails.Times times = mesh.describe(task.id()).times();
    assertEquals(
        Duration.ofHours(1), Duration.between(times.notBefore().get(), times.deadline().get()));
  }

  @Test
  void aScheduleKeepsEveryField() {
    keepsEveryFieldInASchedule(full("any", plus(VERIFIED, "notBefore", "after")));
    keepsEveryFieldInASchedule(full("any", plus(PLAIN, "notBefore", "after")));
  }

  private static void keepsEveryFieldInASchedule(Task task) {
    join(node.mesh().schedules().put(Schedule.of("embedded", "0 0 1 1 *", task)));
    mesh.schedules().put(RemoteSchedule.of("remote", "0 0 1 1 *", task));
    for (String name : List.of("embedded", "remote")) {
      String id = mesh.schedules().runNow(name);
      until(() -> ClientException.unless("not-found", () -> mesh.task(id + ":notify")).isPresent());
      Instant deadline = mesh.describe(id).times().deadline().orElseThrow();
      assertEquals(0, Duration.between(task.timing().deadline().get(), deadline).toMinutes());
      assertStored(task.id(id).deadline(deadline));
      mesh.schedules().remove(name);
    }
  }

  @Test
  void aChildKeepsEveryField() {
    try (RemoteWorker worker = RemoteWorker.of(mesh, WorkerOptions.DEFAULT)) {
      Map.<String, HandlerRegistry>of("peer-parent", tasks(), "remote-parent", worker)
          .forEach((kind, handlers) -> {
            handlers.handle(
                kind,
                parent -> {
                  parent.startDetached("child", full("any", VERIFIED));
                  parent.startDetached("keyed", keyedChild(kind));
                  return completedStage(new byte[0]);
                });
            mesh.run(Task.of(kind).id(kind), LONG);
            assertStored(full(kind + ":child", VERIFIED));
            assertStartedWithItsKey(keyedChild(kind));
          });
    }
  }

  private static Task keyedChild(String key) {
    return full(key, plus(PLAIN, "after"));
  }

  private static void assertStartedWithItsKey(Task child) {
    String key = child.metadata().turns().key().orElseThrow();
    until(() -> mesh.key(key).head().isPresent());
    TaskDetails found = mesh.describe(mesh.key(key).head().orElseThrow());
    assertEquals(child.metadata().withoutTrace(), found.metadata().withoutTrace());
    assertEquals(Optional.of(child.payload()), found.payload());
    assertEquals(child.relations().group(), found.group());
    mesh.cancel(found.view().id());
  }

  /** Returns a task that has nothing but a full metadata and a deadline. */
  private static Task carrying(String kind) {
    return carrying(kind, PLAIN);
  }

  private static Task carrying(String kind, Set<String> empty) {
    Task full = full(kind, empty);
    return Task.of(kind)
        .id(kind)
        .deadline(full.timing().deadline().get())
        .metadata(full.metadata());
  }

  @Test
  void everyClaimHasTheMetadata() {
    Task task = carrying("claimed");
    mesh.submit(task);
    TaskClaims.Claimed claimed =
        join(tasks()
                .claims()
                .claim(
                    new TaskClaims.Claim(
                        "w",
                        Set.of("claimed"),
                        Set.of(),
                        Optional.empty(),
                        1,
                        LONG,
                        LONG,
                        Optional.empty())))
            .get(0);
    assertEquals(task.metadata(), claimed.metadata());
    assertEquals(task.timing().deadline(), claimed.deadline());

    mesh.submit(carrying("by-http"));
    ObjectNode claim = TestNode.json("worker: w, kinds: [by-http], wait: 30s");
    assertHasMetadata(carrying("by-http"), mesh.client().post("/v1/work", claim).get(0));

    Task other = carrying("by-mcp");
    mesh.submit(other);
    assertHasMetadata(other, agent().call("task_claim", "kinds: [by-mcp], wait: 20s").get("task"));
    assertHasMetadata(other, agent().call("task_status", "id: \"%s\"".formatted(other.id())));
    String printed = node.run(0, "task", other.id());
    assertHas("\"key\":\"by-mcp-limit-0\"", printed);
    Wire.fields(TaskMetadata.class).stream()
        .filter(field -> !field.equals(NewTask.AGAIN))
        .forEach(field -> assertHas("\n" + field + " ", printed));
  }

  private static void assertHasMetadata(Task task, JsonNode json) {
    assertEquals(task.metadata(), Wire.read(json, TaskMetadata.class), json::toString);
  }

  @Test
  void everyHandlerGetsTheMetadata() {
    try (RemoteWorker worker = RemoteWorker.of(mesh, WorkerOptions.DEFAULT)) {
      Map.<String, HandlerRegistry>of("at-peer", tasks(), "at-worker", worker)
          .forEach((kind, handlers) -> {
            handlers.handle(kind, it -> completedStage(it.metadata().toString().getBytes(UTF_8)));
            Task task = carrying(kind);
            assertEquals(task.metadata().toString(), mesh.run(task, LONG).value().asUtf8());
          });
    }
  }

  @Test
  void theRunsOfAVerifiedTaskGetTheMetadata() {
    Task task = carrying("verified", VERIFIED).agree(2, 2);
    mesh.submit(task);
    TaskSearch runs = TaskSearch.all().idPrefix("verified:");
    until(() -> !mesh.search(runs).tasks().isEmpty());
    TaskMetadata metadata = mesh.search(runs).tasks().get(0).metadata();
    assertEquals(task.metadata().withoutTrace(), metadata.withoutTrace());
    mesh.cancel("verified");
  }

  @Test
  void theToolDescribesTheMetadata() {
    Config tools = ConfigFactory.parseResources("mcp-tools.conf").resolve();
    Set<String> missing = new HashSet<>(Wire.fields(TaskMetadata.class));
    missing.removeAll(tools.getObject("task_submit.inputSchema.properties").keySet());
    // Only a child waits for a key. A schema for "limits" would refuse a client's own field.
    assertEquals(Set.of("serialWait", "limits"), missing);
  }

  @Test
  void everyDoorRefusesAFieldThatAsksForADelay(@TempDir Path folder) throws IOException {
    ObjectNode task = TestNode.json("id: late, kind: echo, delay: 1h");
    String remedy = "a task has no field 'delay'; did you mean 'notBefore'?";
    Map<String, Runnable> doors =
        Map.of(
            "single", () -> mesh.client().post("/v1/tasks", task),
            "schedule",
                () ->
                    mesh.client()
                        .put(
                            "/v1/schedules/late",
                            TestNode.json("when: \"@daily\"").set("task", task)),
            "child",
                () ->
                    mesh.client()
                        .post(
                            "/v1/tasks/any/steps",
                            TestNode.json(
                                "token: 1, steps: [{name: \"child:a\", check: echo, task {kind: echo, delay: 1h}}]")));
    doors.forEach((name, door) ->
        assertEquals(remedy, assertThrows(ClientException.class, door::run, name).getMessage()));
    assertHas(remedy, mesh.client().postLines("/v1/tasks", List.of(task)));
    assertHas(remedy, agent().refusal("task_submit", task.toString()));
    assertHas(
        remedy,
        node.run(2, "run", Files.writeString(folder.resolve("late"), task.toString()).toString()));
    assertFalse(isCancelled("late"));
  }

  private static void assertRepeats(Task task) {
    // The task of a notification is compared, too, but a repetition would create a missing one.
    mesh.task(task.id() + Task.NOTIFY_SUFFIX);
    assertTrue(join(tasks().enqueue(task)).existing(), task.id());
  }

  private static void assertStored(Task task) {
    assertRepeats(task);
    TaskDetails embedded = join(tasks().describe(task.id(), Duration.ZERO));
    for (TaskDetails details : List.of(embedded, mesh.describe(task.id()))) {
      assertEquals(task.timing().notBefore(), details.times().notBefore(), task.id());
      assertEquals(task.timing().deadline(), details.times().deadline(), task.id());
      assertEquals(task.metadata(), details.metadata(), task.id());
    }
    mesh.cancel(task.id());
  }
}
