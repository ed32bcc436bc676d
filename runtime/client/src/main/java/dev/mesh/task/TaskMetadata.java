package dev.mesh.task;

import dev.mesh.wire.Wire;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.apiguardian.api.API;

/**
 * The fields of a task that the mesh passes on unchanged: from the submitter to the task's details,
 * to its claims and to its handler. Immutable. Later releases add components, so begin with {@link
 * #NONE} and not with the constructor.
 *
 * @param traceparent the submitter's span, see {@link Task#traceparent(String)}
 * @param tracestate the vendors' data that goes with {@code traceparent}
 * @param turns the task's key, tenant and further limits
 * @param tags see {@link Task#tag}. A listed or claimed task also has those that its handler has
 *     set
 * @param headers see {@link Task#header}. A child also has those of its parent
 * @param startAgain the request id of {@link Task#again(String)}; an empty text if each call gets
 *     its own. Only a task to submit has this field
 */
@Wire.Sparse
public record TaskMetadata(
    Optional<String> traceparent,
    Optional<String> tracestate,
    @Wire.Flat Turns turns,
    Map<String, String> tags,
    @Wire.Name("taskHeaders") Map<String, String> headers,
    Optional<String> startAgain) {

  public static final TaskMetadata NONE =
      new TaskMetadata(Optional.empty(), Optional.empty(), Turns.NONE, Map.of(), Map.of());

  @API(status = API.Status.INTERNAL)
  public TaskMetadata {
    tracestate = tracestate.filter(it -> !it.isEmpty());
    tags = TaskChecks.checkTags(tags);
    headers = TaskChecks.checkHeaders(headers);
    startAgain.filter(it -> !it.isEmpty()).ifPresent(TaskChecks::checkRequestId);
  }

  /** Creates the fields of a task that leaves an ended one its id. */
  @API(status = API.Status.INTERNAL)
  public TaskMetadata(
      Optional<String> traceparent,
      Optional<String> tracestate,
      Turns turns,
      Map<String, String> tags,
      Map<String, String> headers) {
    this(traceparent, tracestate, turns, tags, headers, Optional.empty());
  }

  /** Creates the fields of a task without headers. */
  @API(status = API.Status.INTERNAL)
  public TaskMetadata(
      Optional<String> traceparent,
      Optional<String> tracestate,
      Turns turns,
      Map<String, String> tags) {
    this(traceparent, tracestate, turns, tags, Map.of());
  }

  /** Creates the fields of a task without a key, a tenant or further limits. */
  @API(status = API.Status.INTERNAL)
  public TaskMetadata(Optional<String> traceparent, Optional<String> tracestate) {
    this(traceparent, tracestate, Turns.NONE, Map.of(), Map.of());
  }

  /** Returns the same fields with another trace. */
  public TaskMetadata withTrace(Optional<String> parent, Optional<String> state) {
    return new TaskMetadata(parent, state, turns, tags, headers, startAgain);
  }

  /** Returns the same fields with other turns. */
  public TaskMetadata with(Turns other) {
    return new TaskMetadata(traceparent, tracestate, other, tags, headers, startAgain);
  }

  /** Returns the same fields with other tags. */
  public TaskMetadata withTags(Map<String, String> others) {
    return new TaskMetadata(traceparent, tracestate, turns, others, headers, startAgain);
  }

  /** Returns the same fields with other headers. */
  public TaskMetadata withHeaders(Map<String, String> others) {
    return new TaskMetadata(traceparent, tracestate, turns, tags, others, startAgain);
  }

  @API(status = API.Status.INTERNAL)
  public TaskMetadata withStartAgain(Optional<String> requestId) {
    return new TaskMetadata(traceparent, tracestate, turns, tags, headers, requestId);
  }

  /** Returns the fields for all tries of one call, with a new request id if the call needs one. */
  @API(status = API.Status.INTERNAL)
  public TaskMetadata forOneCall() {
    return startAgain.filter(String::isEmpty).isPresent()
        ? withStartAgain(Optional.of(UUID.randomUUID().toString()))
        : this;
  }

  /** Returns the same fields without a trace. */
  public TaskMetadata withoutTrace() {
    return withTrace(Optional.empty(), Optional.empty());
  }
}
