package dev.mesh.http.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.ledger.Trace;
import dev.mesh.task.Task;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.WireException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * Reads and writes tasks as JSON. Invalid input throws a {@link Problem} that names the value and
 * the remedy.
 */
public final class TaskJson {
  public static final Set<String> FIELDS =
      Set.of(
          "id",
          "kind",
          "payload",
          "payloadBase64",
          "capabilities",
          "placement",
          "priority",
          "retries",
          "notBefore",
          "deadline",
          "timeout",
          "backoff",
          "after",
          "afterAny",
          "limit",
          "group",
          "agree",
          "notify",
          "traceparent",
          "tracestate");
  private static final Set<String> LIMIT_FIELDS = Set.of("key", "max", "per");

  private TaskJson() {}

  /**
   * Checks a task before a client sends it. The result still has any {@link ExtraFields}.
   *
   * @throws Problem if a peer would refuse the task as invalid
   */
  public static ObjectNode checked(String json) {
    ObjectNode root = object(json.getBytes(StandardCharsets.UTF_8));
    try {
      ObjectNode known = root.deepCopy();
      ExtraFields.removeFrom(known);
      parse(known, Instant.now());
    } catch (TasksException | WireException e) {
      throw Problem.of(e);
    }
    return root;
  }

  /** Parses a task. Its durations count from {@code now}. */
  public static Task parse(byte[] json, Instant now) {
    return parse(object(json), now);
  }

  static ObjectNode object(byte[] json) {
    if (Json.readTree(json) instanceof ObjectNode object) {
      return object;
    }
    throw Problem.invalid("a task is a JSON object like {\"kind\":\"echo\"}");
  }

  /** Parses a task that is part of another object. */
  public static Task parse(ObjectNode root, Instant now) {
    Json.refuseUnknownFields("a task", root, FIELDS);
    Task task =
        Task.of(
            JsonFields.text(root, "kind")
                .orElseThrow(() -> Problem.invalid("'kind' is missing; name one, like \"echo\"")));
    task =
        task.payload(JsonFields.bytes(root, "payload").orElse(Bytes.EMPTY))
            .capabilities(JsonFields.texts(root, "capabilities"));
    task = JsonFields.text(root, "id").map(task::id).orElse(task);
    task =
        JsonFields.text(root, "placement")
            .map(TaskJson::placement)
            .map(task::placement)
            .orElse(task);
    task = JsonFields.integer(root, "priority").map(task::priority).orElse(task);
    task = JsonFields.integer(root, "retries").map(task::retries).orElse(task);
    task = JsonFields.time(root, "notBefore", now).map(task::notBefore).orElse(task);
    task = JsonFields.time(root, "deadline", now).map(task::deadline).orElse(task);
    task = JsonFields.duration(root, "timeout").map(task::timeout).orElse(task);
    task = backoff(root.path("backoff"), task);
    task = JsonFields.text(root, "group").map(task::group).orElse(task);
    task = JsonFields.text(root, "notify").map(TaskJson::url).map(task::notifyUrl).orElse(task);
    return agree(root.path("agree"), limit(root, after(root, trace(root, task))));
  }

  private static Task backoff(JsonNode rule, Task task) {
    if (rule.isMissingNode() || rule.isNull()) {
      return task;
    } else if (rule.size() != 2 || !rule.hasNonNull("first") || !rule.hasNonNull("longest")) {
      throw Problem.invalid(
          "'backoff' must be an object like {\"first\":\"1s\",\"longest\":\"1m\"}, not "
              + JsonFields.brief(rule));
    }
    return task.backoff(
        JsonFields.duration(rule, "first").orElseThrow(),
        JsonFields.duration(rule, "longest").orElseThrow());
  }

  private static Task trace(ObjectNode root, Task task) {
    Optional<String> parent = JsonFields.text(root, "traceparent");
    String state = JsonFields.text(root, "tracestate").orElse("");
    if (parent.isEmpty() && !state.isEmpty()) {
      throw Problem.invalid("'tracestate' has no 'traceparent'; send both or neither");
    }
    return parent.map(it -> task.traceparent(it, state)).orElse(task);
  }

  /**
   * Copies a request's trace headers to a task, unless the task names its own trace. Ignores an
   * invalid header, as W3C Trace Context requires.
   *
   * @param tracestate the values of all such headers, joined by commas
   */
  public static Task traced(Task task, Optional<String> traceparent, Optional<String> tracestate) {
    return traceparent
        .filter(it -> task.relations().traceparent().isEmpty() && Task.isTraceparent(it))
        .map(it -> task.traceparent(it, tracestate.map(Trace::fitState).orElse("")))
        .orElse(task);
  }

  private static Task agree(JsonNode rule, Task task) {
    if (rule.isMissingNode() || rule.isNull()) {
      return task;
    } else if (rule.size() != 2 || !rule.path("of").isInt() || !rule.path("matching").isInt()) {
      throw Problem.invalid(
          "'agree' must be an object like {\"of\":3,\"matching\":2}, not "
              + JsonFields.brief(rule));
    }
    return task.agree(rule.path("of").intValue(), rule.path("matching").intValue());
  }

  private static URI url(String text) {
    try {
      return new URI(text);
    } catch (URISyntaxException e) {
      throw Problem.invalid(
          "'notify' must be a URL like https://example.org/ended, not \"%s\"".formatted(text));
    }
  }

  private static Task limit(ObjectNode root, Task task) {
    JsonNode value = root.path("limit");
    if (value.isMissingNode() || value.isNull()) {
      return task;
    } else if (!(value instanceof ObjectNode limit)) {
      throw Problem.invalid(
          "'limit' must be an object like {\"key\":\"github\",\"max\":10,\"per\":\"1s\"}, not "
              + JsonFields.brief(value));
    } else {
      Json.refuseUnknownFields("a limit", limit, LIMIT_FIELDS);
      String key = JsonFields.text(limit, "key").orElseThrow(() -> missing("key"));
      int max = JsonFields.integer(limit, "max").orElseThrow(() -> missing("max"));
      return JsonFields.text(limit, "per")
          .map(text -> task.limit(key, max, Json.duration("per", text)))
          .orElseGet(() -> task.limit(key, max));
    }
  }

  private static Problem missing(String field) {
    return Problem.invalid("'limit' has no '%s'; add it".formatted(field));
  }

  private static Task after(ObjectNode root, Task task) {
    String[] after = JsonFields.texts(root, "after").toArray(String[]::new);
    String[] any = JsonFields.texts(root, "afterAny").toArray(String[]::new);
    if (after.length > 0 && any.length > 0) {
      throw Problem.invalid("'after' and 'afterAny' exclude each other; send only one");
    }
    return any.length > 0 ? task.afterAny(any) : task.after(after);
  }

  /**
   * Reads a task from the mesh, and writes it. Only a read without a wait has the payload and the
   * times: a caller that waits for the end wants the result, and may ask many times.
   */
  public static CompletionStage<ObjectNode> read(Tasks tasks, String id, Optional<Duration> wait) {
    return wait.filter(it -> !it.isZero()).isPresent()
        ? tasks.await(id, wait.get()).thenApply(TaskJson::write)
        : tasks.describe(id, Duration.ZERO).thenApply(TaskJson::writeWithPayload);
  }

  private static ObjectNode writeWithPayload(TaskDetails task) {
    ObjectNode json = write(task);
    task.awaitedBy().forEach(id -> json.withArrayProperty("awaitedBy").add(id));
    task.payload()
        .ifPresentOrElse(
            payload -> Json.putBytes(json, "payload", payload),
            () -> json.put("payloadDropped", true));
    return json;
  }

  /** Writes a task of a list, which has no payload and no history. */
  public static ObjectNode writeListed(TaskDetails task) {
    return write(task).without("history");
  }

  private static ObjectNode write(TaskDetails task) {
    ObjectNode json = write(task.view());
    task.group().ifPresent(group -> json.put("group", group));
    task.after().forEach(id -> json.withArrayProperty("after").add(id));
    if (task.isPermanentFailure()) {
      json.put("permanent", true);
    }
    TaskDetails.Times times = task.times();
    json.put("submitted", times.submitted().toString());
    times.notBefore().ifPresent(time -> json.put("notBefore", time.toString()));
    times.deadline().ifPresent(time -> json.put("deadline", time.toString()));
    times.started().ifPresent(time -> json.put("started", time.toString()));
    times.ended().ifPresent(time -> json.put("ended", time.toString()));
    return json;
  }

  /** Writes the state of a task, with its result and history. */
  public static ObjectNode write(TaskView view) {
    ObjectNode json = brief(view);
    json.put("kind", view.kind());
    view.peer().map(PeerId::value).ifPresent(peer -> json.put("peer", peer));
    putAttempt(json, view.attempt(), view.latest().wakeUps());
    json.put("token", view.token());
    view.result().ifPresent(result -> Json.putBytes(json, "result", result));
    view.error().ifPresent(error -> json.put("error", error));
    view.why().ifPresent(why -> json.put("why", why));
    view.progress().ifPresent(note -> json.put("progress", note));
    view.state()
        .ifPresent(
            state ->
                json.set(
                    "state", RunJson.parse(state).orElseGet(() -> json.textNode(state.asUtf8()))));
    if (!view.output().steps().isEmpty()) {
      ArrayNode steps = json.putArray("steps");
      view.output().steps().forEach(it -> write(it, steps.addObject()));
    }
    ArrayNode history = json.putArray("history");
    for (TaskView.Entry entry : view.history()) {
      ObjectNode step = history.addObject();
      step.put("time", entry.time().toString());
      step.put("status", entry.status().text());
      entry.peer().map(PeerId::value).ifPresent(peer -> step.put("peer", peer));
      putAttempt(step, entry.attempt(), entry.wakeUps());
      if (!entry.note().isEmpty()) {
        step.put("note", entry.note());
      }
    }
    if (view.stale()) {
      json.put("stale", true);
    }
    return json;
  }

  private static void putAttempt(ObjectNode json, int attempt, int wakeUps) {
    json.put("attempt", attempt);
    if (wakeUps > 0) {
      json.put("wakeUps", wakeUps);
    }
  }

  private static void write(TaskView.Step step, ObjectNode json) {
    json.put("name", step.name()).put("time", step.time().toString());
    step.peer().ifPresent(peer -> json.put("peer", peer.value()));
    if (!step.preview().isEmpty()) {
      json.put("preview", step.preview().asUtf8());
    }
  }

  /** Writes a task's id and status, as the answer to a submission. */
  public static ObjectNode brief(TaskView view) {
    return JsonNodeFactory.instance
        .objectNode()
        .put("id", view.id())
        .put("status", view.status().text());
  }

  private static Task.Placement placement(String text) {
    for (Task.Placement placement : Task.Placement.values()) {
      if (placement.name().toLowerCase(Locale.ROOT).equals(text)) {
        return placement;
      }
    }
    throw Problem.invalid(
        "'placement' must be auction, hash or capability, not \"%s\"".formatted(text));
  }
}
