package dev.mesh.http.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.access.Caller;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.http.route.Call;
import dev.mesh.http.scope.Admission;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.BuiltInKinds;
import dev.mesh.task.Task;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.json.ForeignFields;
import dev.mesh.task.json.ForeignFields.TagUse;
import dev.mesh.task.json.NewTask;
import dev.mesh.task.values.StoredValues;
import dev.mesh.wire.JsonFields;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A task that has arrived over HTTP or MCP.
 *
 * @param isPayloadJson whether the payload came as a JSON value, and not as a text or as bytes
 * @param warning names the fields that may have no effect, such as {@link ForeignFields}
 */
public record Submission(Task task, boolean isPayloadJson, Optional<String> warning) {
  /** Reads numbers as release 0.2 did: each fraction becomes a {@code double}. */
  private static final ObjectMapper ROUNDING = new ObjectMapper();

  private static final String STORED_WITHOUT =
      "the mesh already has this task without tags, a tenant and 'limits', so these are ignored; choose another id for a task that has them";

  private static final String ZERO_RETRIES =
      "0 retries without a 'backoff' leave a typed kind its own retries; to run the task only once, add \"backoff\":{\"first\":\"1s\",\"longest\":\"1s\"}";

  /** Parses a task. Its durations count from {@code now}. */
  public static Submission parse(byte[] json, Instant now) {
    return parse(object(json), now, TagUse.IF_VALID);
  }

  /** Parses a task, and removes the client's own fields from {@code json}. */
  public static Submission parse(ObjectNode json, Instant now, TagUse tags) {
    Optional<String> warning = ForeignFields.removeOwn(json, tags, now);
    JsonNode payload = json.path("payload");
    Task task = NewTask.parse(json, now);
    if (task.metadata().startAgain().isPresent() && !json.hasNonNull("id")) {
      throw Problem.invalid("'startAgain' has no 'id' to start again; add one");
    }
    if (json.hasNonNull("retries")
        && task.retries() == 0
        && task.timing().backoff().isEmpty()
        && !BuiltInKinds.has(task.kind())) {
      warning = Optional.of(warning.map(it -> it + "; ").orElse("") + ZERO_RETRIES);
    }
    return new Submission(task, payload.isContainerNode() || payload.isNumber(), warning);
  }

  /** Reads the JSON of a task without checking its fields. */
  public static ObjectNode object(byte[] json) {
    if (Json.readTree(json) instanceof ObjectNode object) {
      return object;
    }
    throw Problem.invalid("a task is a JSON object like {\"kind\":\"echo\"}");
  }

  /**
   * Copies a request's trace headers to the task, unless the task names its own trace. Ignores an
   * invalid header, as W3C Trace Context requires.
   *
   * @param tracestate the values of all such headers, joined by commas
   */
  public Submission traced(String traceparent, String tracestate) {
    return CallerTrace.parse(traceparent, tracestate)
        .filter(any -> task.metadata().traceparent().isEmpty())
        .map(it -> task.traceparent(it.traceparent(), it.tracestate()))
        .map(it -> new Submission(it, isPayloadJson, warning))
        .orElse(this);
  }

  /** Does the same with the headers of a call. */
  public Submission tracedBy(Call call) {
    return call.header("traceparent")
        .map(it -> traced(it, String.join(",", call.exchange().headers("tracestate"))))
        .orElse(this);
  }

  /** Returns this submission once its task is within the caller's scope. */
  public CompletionStage<Submission> admitted(Admission admission, Caller caller) {
    return admission
        .admit(caller, task)
        .thenApply(it -> new Submission(it, isPayloadJson, warning));
  }

  /** A task that the mesh has, and the warning for its sender. */
  public record Accepted(Tasks.Submitted submitted, Optional<String> warning) {

    /** Adds the warning to the answer, if there is one. */
    public ObjectNode warnIn(ObjectNode answer) {
      warning.ifPresent(text -> answer.put("warning", text));
      return answer;
    }
  }

  public CompletionStage<Accepted> enqueue(Tasks tasks) {
    return tasks
        .enqueue(task)
        .thenApply(it -> new Accepted(it, warning))
        .exceptionallyCompose(failure -> repeatInOldForm(tasks, failure));
  }

  /**
   * Gives a refused task a second chance, because the other task under its id may be the same
   * submission as an earlier release has stored it. The ledger compares all fields once more.
   */
  public CompletionStage<Accepted> repeatInOldForm(Tasks tasks, Throwable refusal) {
    if (Problem.of(refusal).status() != TasksException.Code.CONFLICT.httpStatus()) {
      return CompletableFuture.failedStage(refusal);
    }
    TaskMetadata own = task.metadata();
    TaskMetadata old =
        TaskMetadata.NONE.withTrace(own.traceparent(), own.tracestate()).withHeaders(own.headers());
    if (!own.equals(old)
        && own.startAgain().isEmpty()
        && own.turns().key().isEmpty()
        && mayHaveTasksOf03(tasks)) {
      String both = warning.map(it -> it + "; ").orElse("") + STORED_WITHOUT;
      return new Submission(task.metadata(old), isPayloadJson, Optional.of(both)).enqueue(tasks);
    }
    // Release 0.2 has stored 19.90 as 19.9.
    Bytes payload =
        isPayloadJson && !LargeValue.isNeededFor(task.payload()) ? rounded() : task.payload();
    return payload.equals(task.payload())
        ? CompletableFuture.failedStage(refusal)
        : tasks.enqueue(task.payload(payload)).thenApply(it -> new Accepted(it, warning));
  }

  /** Returns whether the mesh was once at level 1, where it has ignored the fields of level 2. */
  private static boolean mayHaveTasksOf03(Tasks tasks) {
    return tasks instanceof StoredValues it && !Behaviour.TASK_METADATA.isAt(it.firstLevel());
  }

  private Bytes rounded() {
    try {
      return Bytes.wrap(JsonFields.compact(ROUNDING.readTree(task.payload().toArray())));
    } catch (IOException e) {
      throw new UncheckedIOException("the payload was written from a tree", e);
    }
  }
}
