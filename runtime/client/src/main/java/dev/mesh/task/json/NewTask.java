package dev.mesh.task.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.Agreement;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Relations;
import dev.mesh.task.Task;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.Turns;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.Wire;
import dev.mesh.wire.WireException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A task as it is submitted: alone, in a batch, in a schedule or as a child.
 *
 * @param id empty if the mesh chooses it
 * @param notBefore a time, or a duration from the peer's present time; so is {@code deadline}
 */
@Wire.Sparse
public record NewTask(
    Optional<String> id,
    String kind,
    @Wire.Base64 Bytes payload,
    List<String> capabilities,
    Optional<Task.Placement> placement,
    int priority,
    int retries,
    Optional<String> notBefore,
    Optional<String> deadline,
    Optional<Duration> timeout,
    Optional<Task.Backoff> backoff,
    List<String> after,
    List<String> afterAny,
    Optional<Task.Limit> limit,
    Optional<String> group,
    Optional<Agreement> agree,
    @Wire.Name("notify") Optional<URI> notifyUrl,
    @Wire.Flat TaskMetadata metadata) {

  /**
   * A query parameter that asks for a refusal where tags would be ignored. Peers of 0.3 refuse the
   * parameter itself.
   */
  public static final String TAGGED = "tagged";

  public static final String HEADERS = "taskHeaders";

  /**
   * A query parameter that says that tasks have headers. Peers of 0.4 would ignore these, and
   * refuse the parameter.
   */
  public static final String WITH_HEADERS = "withHeaders";

  public static final String AGAIN = "startAgain";

  /**
   * A query parameter that makes peers of 0.6 refuse a request, in which they would ignore {@link
   * #AGAIN}.
   */
  public static final String WITH_AGAIN = "withStartAgain";

  /** Writes a task with its id, for one call. Leaves out the fields that have their default. */
  public static ObjectNode write(Task task) {
    Task.PeerChoice peer = task.peer();
    if (!peer.avoided().isEmpty()) {
      throw new InvalidTaskException(
          "a task cannot avoid the peers %s over HTTP; choose peers by capabilities"
              .formatted(peer.avoided()));
    }
    Relations relations = task.relations();
    return Wire.write(
        new NewTask(
            Optional.of(task.id()),
            task.kind(),
            task.payload(),
            peer.capabilities(),
            Optional.of(peer.placement()).filter(it -> it != Task.Placement.AUCTION),
            task.priority(),
            task.retries(),
            task.timing().notBefore().map(Instant::toString),
            task.timing().deadline().map(Instant::toString),
            task.timing().timeout(),
            task.timing().backoff(),
            relations.anyEnd() ? List.of() : relations.after(),
            relations.anyEnd() ? relations.after() : List.of(),
            relations.limit(),
            relations.group(),
            peer.agreement(),
            relations.notifyUrl(),
            task.metadata().forOneCall()));
  }

  /** Writes a child or the task of a schedule, whose id the mesh chooses. */
  public static ObjectNode writeWithoutId(Task task) {
    return write(task).without("id");
  }

  /** Returns the id of a task that is written as JSON, with the task's key in front. */
  public static String idOf(JsonNode task) {
    String id = task.path("id").asText();
    return task.path("serialKey").isTextual()
        ? Turns.idWithKey(task.get("serialKey").asText(), id)
        : id;
  }

  /**
   * Reads a task. Its durations count from {@code now}.
   *
   * @throws WireException if a field is unknown or has the wrong type
   * @throws InvalidTaskException if a value is out of its bounds
   */
  public static Task parse(JsonNode json, Instant now) {
    ForeignFields.refuseRequests(json);
    checkLimit("'limit'", json.path("limit"));
    json.path("limits").forEach(it -> checkLimit("an item of 'limits'", it));
    NewTask task = Wire.parse("a task", json, NewTask.class);
    if (!json.hasNonNull("kind")) {
      throw new WireException("'kind' is missing; name one, like \"echo\"");
    }
    return task.toTask(now);
  }

  private static void checkLimit(String what, JsonNode json) {
    if (json instanceof ObjectNode limit) {
      JsonFields.refuseUnknown("a limit", limit, Wire.fields(Task.Limit.class));
      for (String field : List.of("key", "max")) {
        if (!limit.hasNonNull(field)) {
          throw new WireException("%s has no '%s'; add it".formatted(what, field));
        }
      }
    }
  }

  private Task toTask(Instant now) {
    if (!after.isEmpty() && !afterAny.isEmpty()) {
      throw new WireException("'after' and 'afterAny' exclude each other; send only one");
    } else if (metadata.traceparent().isEmpty() && metadata.tracestate().isPresent()) {
      throw new WireException("'tracestate' has no 'traceparent'; send both or neither");
    }
    return new Task(
        id.orElseGet(() -> UUID.randomUUID().toString()),
        kind,
        payload,
        new Task.PeerChoice(
            capabilities, placement.orElse(Task.Placement.AUCTION), List.of(), agree),
        priority,
        new Task.Timing(
            notBefore.map(it -> JsonFields.time("notBefore", it, now)),
            deadline.map(it -> JsonFields.time("deadline", it, now)),
            timeout,
            backoff),
        new Relations(
            afterAny.isEmpty() ? after : afterAny,
            !afterAny.isEmpty(),
            limit,
            group,
            notifyUrl,
            metadata.traceparent(),
            metadata.tracestate()),
        retries,
        metadata);
  }
}
