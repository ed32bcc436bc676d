package dev.mesh.client.worker;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.TaskAnswers;
import dev.mesh.client.TaskRequests;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.Continuation;
import dev.mesh.protocols.tasks.ledger.StepCommand;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.task.replay.HistoryPage;
import dev.mesh.task.replay.RunInput;
import dev.mesh.task.replay.RunOutput;
import dev.mesh.task.replay.StepRequest;
import java.util.List;

/** Reads claimed tasks and histories from JSON, and writes steps and results as JSON. */
final class WorkJson {
  /** Only the peers know {@code mesh.tasks.max-payload}, and they refuse a larger result. */
  private static final int ANY_SIZE = Integer.MAX_VALUE;

  private WorkJson() {}

  static RunInput input(JsonNode task) {
    return new RunInput(
        task.path("id").asText(),
        task.path("kind").asText(),
        bytes(task, "payload"),
        task.path("attempt").asInt(),
        task.path("token").asLong(),
        TaskAnswers.time(task, "deadline"),
        history(task),
        ANY_SIZE);
  }

  static HistoryPage history(JsonNode page) {
    return new HistoryPage(
        TaskAnswers.list(
            page, "steps", it -> new Steps.Step(it.path("name").asText(), 0, bytes(it, "value"))),
        page.path("moreSteps").asBoolean());
  }

  private static Bytes bytes(JsonNode object, String field) {
    return TaskAnswers.bytes(object, field).map(Bytes::wrap).orElse(Bytes.EMPTY);
  }

  static ObjectNode token(long token) {
    return JsonNodeFactory.instance.objectNode().put("token", token);
  }

  static ObjectNode steps(long token, List<StepRequest> requests) {
    ObjectNode json = token(token);
    requests.forEach(it -> write(it, json.withArrayProperty("steps").addObject()));
    return json;
  }

  private static void write(StepRequest request, ObjectNode json) {
    if (request instanceof StepRequest.Child child) {
      json.put("name", child.name())
          .put("check", child.check())
          .put("detached", child.isDetached());
      json.set("task", TaskRequests.withoutId(child.task()));
      return;
    }
    StepCommand command = ((StepRequest.Plain) request).command();
    json.put("name", command.name());
    if (command instanceof StepCommand.StartTimer timer) {
      json.put("timerMillis", timer.millis()).put("note", timer.note());
    } else {
      json.put("valueBase64", ((StepCommand.Store) command).value().toArray());
    }
  }

  static ObjectNode result(long token, RunOutput report) {
    ObjectNode json = steps(token, report.requests());
    Bytes output = report.output();
    return switch (report.outcome()) {
      case SUCCESS -> json.put("resultBase64", output.toArray());
      case FAILURE -> json.put("error", output.asUtf8());
      case PERMANENT_FAILURE -> json.put("error", output.asUtf8()).put("permanent", true);
      case WRONG_VERSION -> json.put("error", output.asUtf8()).put("wrongVersion", true);
      case SUSPENDED -> withTexts(json, "waitFor", Steps.Wait.fromBytes(output).entries());
      case CONTINUED -> json.set("continueAsNew", continuation(Continuation.fromBytes(output)));
      case STEP -> throw new IllegalArgumentException("a stopped run has no result");
    };
  }

  private static ObjectNode continuation(Continuation next) {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    return withTexts(
        json.put("payloadBase64", next.payload().toArray()), "taken", next.lastTaken());
  }

  static ObjectNode withTexts(ObjectNode json, String field, Iterable<String> texts) {
    texts.forEach(json.putArray(field)::add);
    return json;
  }
}
