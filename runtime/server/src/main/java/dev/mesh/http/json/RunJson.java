package dev.mesh.http.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.ledger.Continuation;
import dev.mesh.protocols.tasks.ledger.StepCommand;
import dev.mesh.protocols.tasks.ledger.StepNames;
import dev.mesh.protocols.tasks.ledger.Steps.Wait;
import dev.mesh.task.replay.RunOutput;
import dev.mesh.task.replay.StepRequest;
import dev.mesh.wire.JsonFields;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Reads what an outside worker reports: new steps, and the end of a run. A wrong form throws a
 * {@link Problem}; {@link dev.mesh.task.replay.ReportChecks} checks the names and sizes later.
 */
public final class RunJson {
  /** The fields of the end of a run. */
  public static final Set<String> FIELDS =
      Set.of(
          "token",
          "steps",
          "result",
          "resultBase64",
          "error",
          "permanent",
          "wrongVersion",
          "waitFor",
          "continueAsNew");

  private static final Set<String> ENTRY_FIELDS = Set.of("name", "value", "valueBase64");
  private static final Set<String> TIMER_FIELDS = Set.of("name", "timerMillis", "note");
  private static final Set<String> CHILD_FIELDS = Set.of("name", "task", "check", "detached");
  private static final Set<String> CONTINUATION_FIELDS =
      Set.of("payload", "payloadBase64", "taken");

  private RunJson() {}

  /** Reads the steps of a run that goes on. The durations of children count from {@code now}. */
  public static RunOutput readSteps(JsonNode json, Instant now) {
    if (!json.hasNonNull("steps")) {
      throw Problem.missing("steps", "[{\"name\":\"charge\",\"value\":\"paid\"}]");
    }
    return new RunOutput(Outcome.STEP, Bytes.EMPTY, requests(json, now));
  }

  /** Reads the end of a run, with its last steps. */
  public static RunOutput readEnd(JsonNode json, Instant now) {
    Optional<Bytes> result = JsonFields.bytes(json, "result");
    Optional<String> error = JsonFields.note(json, "error");
    long others = Stream.of("error", "waitFor", "continueAsNew").filter(json::hasNonNull).count();
    if (others != (result.isPresent() ? 0 : 1)) {
      throw Problem.invalid(
          "a result has either the field 'result' or 'error', or in a workflow 'waitFor' or"
              + " 'continueAsNew'; send one of them");
    }
    Outcome failure = kindOfFailure(json);
    List<StepRequest> requests = requests(json, now);
    if (result.isPresent()) {
      return new RunOutput(Outcome.SUCCESS, result.get(), requests);
    } else if (error.isPresent()) {
      return new RunOutput(failure, Bytes.utf8(error.get()), requests);
    }
    return json.hasNonNull("waitFor")
        ? new RunOutput(Outcome.SUSPENDED, waitOf(json).toBytes(), requests)
        : new RunOutput(Outcome.CONTINUED, continuation(json).toBytes(), requests);
  }

  /** Reads the flags that go with an {@code error}. */
  public static Outcome kindOfFailure(JsonNode json) {
    boolean isPermanent = JsonFields.flag(json, "permanent").orElse(false);
    boolean isWrongVersion = JsonFields.flag(json, "wrongVersion").orElse(false);
    if (isPermanent && isWrongVersion) {
      throw Problem.invalid("'permanent' and 'wrongVersion' exclude each other; send only one");
    } else if (!isPermanent && !isWrongVersion) {
      return Outcome.FAILURE;
    } else if (!json.hasNonNull("error")) {
      throw Problem.invalid(
          "'%s' describes a failure; send it with 'error', or leave it out"
              .formatted(isPermanent ? "permanent" : "wrongVersion"));
    }
    return isPermanent ? Outcome.PERMANENT_FAILURE : Outcome.WRONG_VERSION;
  }

  private static Wait waitOf(JsonNode json) {
    List<String> entries = JsonFields.texts(json, "waitFor");
    if (entries.isEmpty() || entries.stream().anyMatch(it -> it.isEmpty() || it.contains(" "))) {
      throw Problem.invalid(
          "'waitFor' must name entries, like [\"signal:approved\",\"timer:late\"], not "
              + JsonFields.brief(json.path("waitFor")));
    }
    return Wait.forAny(entries);
  }

  private static Continuation continuation(JsonNode json) {
    ObjectNode next = object(json, "continueAsNew", "{\"payload\":\"next\"}");
    Json.refuseUnknownFields("'continueAsNew'", next, CONTINUATION_FIELDS);
    return new Continuation(
        JsonFields.bytes(next, "payload").orElse(Bytes.EMPTY), JsonFields.texts(next, "taken"));
  }

  private static ObjectNode object(JsonNode json, String field, String example) {
    if (json.path(field) instanceof ObjectNode object) {
      return object;
    }
    throw Problem.invalid(
        "'%s' must be an object like %s, not %s"
            .formatted(field, example, JsonFields.brief(json.path(field))));
  }

  private static List<StepRequest> requests(JsonNode json, Instant now) {
    return JsonFields.objects(json, "steps").stream().map(it -> request(it, now)).toList();
  }

  private static StepRequest request(JsonNode json, Instant now) {
    String name =
        JsonFields.text(json, "name").orElseThrow(() -> Problem.missing("name", "\"charge\""));
    if (json.hasNonNull("task")) {
      return child(name, json, now);
    }
    Optional<Long> millis = JsonFields.number(json, "timerMillis");
    if (millis.isPresent()) {
      refuseOtherFields("a timer", json, TIMER_FIELDS);
      String note = JsonFields.note(json, "note").orElse("");
      return new StepRequest.Plain(new StepCommand.StartTimer(name, millis.get(), note));
    }
    refuseOtherFields("a step without 'timerMillis' or 'task'", json, ENTRY_FIELDS);
    Bytes value = JsonFields.bytes(json, "value").orElse(Bytes.EMPTY);
    if (name.equals(StepNames.STATE) && parse(value).isEmpty()) {
      throw Problem.invalid(
          "the value of 'state:' is not JSON: \"%.60s\"; put a text in quotes"
              .formatted(value.asUtf8()));
    }
    return new StepRequest.Plain(new StepCommand.Store(name, value));
  }

  private static StepRequest child(String name, JsonNode json, Instant now) {
    refuseOtherFields("a child", json, CHILD_FIELDS);
    ObjectNode task = object(json, "task", "{\"kind\":\"echo\"}");
    if (task.hasNonNull("id")) {
      throw Problem.invalid(
          "the task of '%.100s' has an 'id'; leave it out, because a child's name gives its id"
              .formatted(name));
    }
    return new StepRequest.Child(
        name,
        JsonFields.text(json, "check")
            .orElseThrow(() -> Problem.missing("check", "\"echo\", the child's kind")),
        JsonFields.flag(json, "detached").orElse(false),
        TaskJson.parse(task, now));
  }

  /** Refuses the fields of other kinds of requests, unless they are null. */
  private static void refuseOtherFields(String what, JsonNode request, Set<String> known) {
    Json.refuseUnknownFields(what, ((ObjectNode) request).removeNulls(), known);
  }

  /** Parses a published state; empty if it is not JSON. */
  static Optional<JsonNode> parse(Bytes state) {
    try {
      return Optional.of(Json.readTree(state.toArray())).filter(it -> !it.isMissingNode());
    } catch (Problem noJson) {
      return Optional.empty();
    }
  }
}
