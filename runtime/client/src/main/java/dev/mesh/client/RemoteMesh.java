package dev.mesh.client;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.client.ClientException.Reason;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskSearch;
import java.net.URI;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A client for the tasks and the shared memory of a mesh.
 *
 * <pre>{@code
 * RemoteMesh remote = RemoteMesh.at("http://127.0.0.1:7070");
 * String id = remote.submit("sha256", "hello".getBytes(UTF_8));
 * remote.put("hashes", "hello", remote.awaitResult(id, Duration.ofMinutes(1)));
 * }</pre>
 *
 * <p>Calls block, and fail with {@link ClientException}. Thread-safe.
 */
public record RemoteMesh(MeshClient client) {
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(30);
  private static final Set<String> OPEN = Set.of("queued", "awarded", "running");

  /**
   * Creates a client that tries these peers one after the other and sends no access token. For a
   * secure mesh, give a {@link MeshClient} to the constructor.
   */
  public static RemoteMesh at(String... urls) {
    return new RemoteMesh(
        new MeshClient(Stream.of(urls).map(URI::create).toList(), Credentials.NONE, RETRY_TIMEOUT));
  }

  /** Submits a task, and returns its id once a majority has stored it. */
  public String submit(String kind, byte[] payload) {
    String id = UUID.randomUUID().toString();
    client.post(
        "/v1/tasks",
        MeshClient.MAPPER
            .createObjectNode()
            .put("id", id)
            .put("kind", kind)
            .put("payloadBase64", payload));
    return id;
  }

  /**
   * Waits for the result of a task. Fails if the task ends without a result, or is still open after
   * {@code timeout}.
   */
  public byte[] awaitResult(String id, Duration timeout) {
    long startNanos = System.nanoTime();
    for (Duration rest = timeout;
        !rest.isNegative();
        rest = timeout.minusNanos(System.nanoTime() - startNanos)) {
      Duration wait = Collections.min(List.of(rest, RETRY_TIMEOUT));
      JsonNode task = client.get("/v1/tasks/" + Urls.encode(id) + "?wait=" + wait, wait);
      if (!OPEN.contains(task.path("status").asText())) {
        return resultOf(task);
      }
    }
    throw new ClientException(
        Reason.TIMED_OUT,
        "task '%s' is still open after %s; wait again, or cancel it".formatted(id, timeout));
  }

  private static byte[] resultOf(JsonNode task) {
    Optional<byte[]> result = TaskAnswers.bytes(task, "result");
    if (result.isPresent()) {
      return result.get();
    }
    String error = task.has("error") ? ": " + task.path("error").asText() : "";
    throw new ClientException(
        Reason.FAILED,
        "task '%s' has ended as %s%s"
            .formatted(task.path("id").asText(), task.path("status").asText(), error));
  }

  /** Returns the present state of a task, with its payload and its times. */
  public TaskDetails describe(String id) {
    return TaskAnswers.details(client.get("/v1/tasks/" + Urls.encode(id)));
  }

  /** Returns a page of the tasks that match, and a cursor if there are more. */
  public TaskPage search(TaskSearch search) {
    Page page = Page.read(client, Urls.tasks(search));
    return new TaskPage(page.items().valueStream().map(TaskAnswers::details).toList(), page.next());
  }

  /** Returns the numbers of tasks by kind and state. */
  public TaskCounts counts() {
    return TaskAnswers.counts(client.get("/v1/counts"));
  }

  /** Reads a value of the shared memory, linearizably. */
  public Optional<byte[]> get(String namespace, String key) {
    try {
      return Optional.of(client.read(path(namespace, key)).body());
    } catch (ClientException e) {
      if (e.reason() != Reason.NOT_FOUND) {
        throw e;
      }
      return Optional.empty();
    }
  }

  /** Writes a value at most once, and returns its version. */
  public long put(String namespace, String key, byte[] value) {
    return client.writeForJson("PUT", path(namespace, key), value).path("version").asLong();
  }

  private static String path(String namespace, String key) {
    return "/v1/memory/" + Urls.encode(namespace) + "/" + Urls.encode(key);
  }
}
