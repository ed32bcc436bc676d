package dev.mesh.limits;

import static dev.mesh.testing.Patience.scaledSeconds;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.node.TestNode;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.Tasks;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.function.Executable;

/** The real peer that the trials share. No setting moves a bound. */
final class TrialPeer implements AutoCloseable {
  static final ObjectMapper JSON = new ObjectMapper();
  static final Duration PATIENCE = scaledSeconds(300);

  private static final String PERMISSIONS =
      """
      mesh.tasks.exec.allow = ["*"]
      mesh.tasks.notify { hosts = ["127.0.0.1"], secret = "the secret of this test" }
      """;

  /** A handler that returns its result at once. */
  interface Handler {
    String run(TaskContext task) throws Exception;
  }

  /** The answer to a request. */
  record Answer(int status, JsonNode json) {
    JsonNode expect(int wanted) {
      assertEquals(wanted, status, () -> brief(json));
      return json;
    }
  }

  final Path folder;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Map<String, TaskHandler> handlers = new HashMap<>();
  private final List<Executable> laterChecks = new ArrayList<>();
  private TestNode node;
  private Tasks tasks;
  private boolean hasLedger = true;

  TrialPeer(Path folder) {
    this.folder = folder;
    start();
  }

  private void start() {
    node = TestNode.start(folder.resolve("data"), PERMISSIONS);
    tasks = node.mesh().tasks();
    handlers.forEach(tasks::handle);
    until(() -> {
      JsonNode upgrade = get("/v1/upgrade");
      return upgrade.get("level").equals(upgrade.at("/peers/0/maxLevel"));
    });
  }

  /** Fails at once if a trial has stopped the ledger, so that the others do not wait in vain. */
  void checkLedger() {
    hasLedger = hasLedger && send("GET", "/v1/kinds").status() == 200;
    assertTrue(hasLedger, "the ledger no longer answers; see the first failure");
  }

  void restart() {
    checkLedger();
    node.close();
    start();
  }

  @Override
  public void close() {
    node.close();
  }

  void afterRestart(Executable check) {
    laterChecks.add(check);
  }

  /** Returns the checks that were put off since the last call. */
  List<Executable> takeLaterChecks() {
    List<Executable> taken = List.copyOf(laterChecks);
    laterChecks.clear();
    return taken;
  }

  // ---- Java and the command line

  Tasks tasks() {
    return tasks;
  }

  /** Registers a handler, also for the time after the restart. */
  void handle(String kind, Handler handler) {
    handlers.put(kind, it -> CompletableFuture.completedStage(handler.run(it).getBytes(UTF_8)));
    tasks.handle(kind, handlers.get(kind));
  }

  /** Submits tasks that must all be accepted, and returns their ids. */
  List<String> enqueue(int count, IntFunction<Task> task) {
    List<Task> all = list(count, task);
    join(tasks.enqueueAll(all))
        .forEach(it -> assertTrue(it.refusal().isEmpty(), () -> it.refusal().toString()));
    return all.stream().map(Task::id).toList();
  }

  String enqueue(Task task) {
    return enqueue(1, any -> task).get(0);
  }

  String run(int exitCode, String... arguments) {
    return node.run(exitCode, "run", arguments);
  }

  // ---- HTTP

  /** Sends a request. A body is sent as JSON, unless it is a {@code byte[]}. */
  Answer send(String method, String path, Object body) {
    try {
      byte[] bytes = body instanceof byte[] raw ? raw : JSON.writeValueAsBytes(body);
      HttpRequest request =
          HttpRequest.newBuilder(URI.create(node.node().url() + path))
              .timeout(PATIENCE)
              .header("Content-Type", "application/json")
              .method(method, HttpRequest.BodyPublishers.ofByteArray(bytes))
              .build();
      HttpResponse<byte[]> answer =
          join(http.sendAsync(request, HttpResponse.BodyHandlers.ofByteArray()));
      return new Answer(answer.statusCode(), JSON.readTree(answer.body()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  Answer send(String method, String path) {
    return send(method, path, new byte[0]);
  }

  JsonNode get(String path) {
    return send("GET", path).expect(200);
  }

  /** Submits a task that must be accepted, and returns its id. */
  String submit(Object task) {
    return send("POST", "/v1/tasks", task).expect(202).get("id").asText();
  }

  void refuses(int status, Object task) {
    send("POST", "/v1/tasks", task).expect(status);
  }

  /** Returns a claim of tasks that waits until there is one. */
  static ObjectNode claimOf(String kind) {
    return object("worker", "w", "kinds", List.of(kind), "wait", "60s", "lease", "10m");
  }

  JsonNode claim(ObjectNode claim) {
    return send("POST", "/v1/work", claim).expect(200).required(0);
  }

  /** Sends a worker's report on a claimed task to {@code steps}, {@code progress} or the like. */
  Answer report(JsonNode claimed, String route, Object... fields) {
    String path = "/v1/tasks/%s/%s".formatted(claimed.get("id").asText(), route);
    return send("POST", path, object(fields).set("token", claimed.get("token")));
  }

  // ---- ends

  /** Waits for the end of a task and returns it. The task must be the same after the restart. */
  JsonNode ends(String status, String id) {
    join(tasks.await(id, PATIENCE.minusSeconds(10)));
    JsonNode task = get("/v1/tasks/" + id);
    assertEquals(status, task.get("status").asText(), () -> brief(task));
    afterRestart(() -> {
      JsonNode again = get("/v1/tasks/" + id);
      assertTrue(task.equals(again), () -> brief(task) + " has become " + brief(again));
    });
    return task;
  }

  /** Returns the result of a task that must complete, like {@link #ends}. */
  String completes(String id) {
    return ends("completed", id).path("result").asText();
  }

  /** Checks that a task fails with an error that has this part, like {@link #ends}. */
  void fails(String id, String part) {
    TestNode.assertHas(part, ends("failed", id).get("error").asText());
  }

  // ---- values

  /** Returns a JSON object from names and values in turn. */
  static ObjectNode object(Object... fields) {
    ObjectNode json = JSON.createObjectNode();
    for (int i = 0; i < fields.length; i += 2) {
      json.set((String) fields[i], JSON.valueToTree(fields[i + 1]));
    }
    return json;
  }

  static <T> List<T> list(int count, IntFunction<T> element) {
    return IntStream.range(0, count).mapToObj(element).toList();
  }

  /** Returns a name of this length that ends with the number. */
  static String name(String prefix, int number, int length) {
    return prefix
        + "-".repeat(length - prefix.length() - Integer.toString(number).length())
        + number;
  }

  /** Returns a text of so many bytes, each of which takes six bytes in JSON. */
  static String text(int bytes) {
    return "\1".repeat(bytes);
  }

  static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
  }

  static void until(Callable<Boolean> condition) {
    Awaitility.await().pollInterval(Duration.ofMillis(10)).atMost(PATIENCE).until(condition);
  }

  private static String brief(JsonNode json) {
    JsonNode shown =
        json instanceof ObjectNode task
            ? task.deepCopy().without(List.of("payload", "steps", "after"))
            : json;
    return "%.1500s".formatted(shown);
  }
}
