package dev.mesh.task.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskView;
import dev.mesh.task.data.UnreadSignals;
import dev.mesh.wire.Wire;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Moves a task's stack, its failure, its unread signals, the refusal of its retry, and its marks
 * for stopping and stuck, between their two places. A {@link TaskView} has them among its steps.
 * JSON has them in fields, so that programs that list the steps of a task find no new one.
 */
public final class StepFields {
  private static final String STACK = "stack";
  private static final String RETRY_REFUSAL = "retryRefusal";
  private static final String FAILURE = "failure";
  private static final String STEPS = "steps";

  /** The fields that are true or missing. The step of each has that name and a colon. */
  private static final List<String> MARKS = List.of("stopping", "stuck");

  private StepFields() {}

  /** Moves these facts out of the steps in a task's JSON. */
  public static void toFields(TaskView task, ObjectNode json) {
    Wire.addTo(json, UnreadSignals.attachedTo(task.output().steps()));
    if (json.get(STEPS) instanceof ArrayNode steps) {
      task.stack().ifPresent(it -> json.put(STACK, it));
      remove(steps, EntryKind.STACK.entry());
      retryRefusalOf(task).ifPresent(it -> json.put(RETRY_REFUSAL, it));
      remove(steps, EntryKind.RETRY_REFUSAL.entry());
      task.failure().ifPresent(it -> json.set(FAILURE, it.toJson()));
      remove(steps, FAILURE + ":");
      for (String mark : MARKS) {
        if (remove(steps, mark + ":")) {
          json.put(mark, true);
        }
      }
      if (steps.isEmpty()) {
        json.remove(STEPS);
      }
    }
  }

  /** Returns why the mesh would refuse a retry of a failed task; empty in listings. */
  public static Optional<String> retryRefusalOf(TaskView task) {
    return task.output().steps().stream()
        .filter(it -> EntryKind.RETRY_REFUSAL.matches(it.name()))
        .map(it -> it.preview().asUtf8())
        .findFirst();
  }

  /**
   * Returns whether a step only says that its task is stopping, stuck or not to be retried, or how
   * it has failed.
   */
  public static boolean isMark(String step) {
    return EntryKind.RETRY_REFUSAL.matches(step)
        || step.equals(FAILURE + ":")
        || MARKS.stream().anyMatch(it -> step.equals(it + ":"));
  }

  private static boolean remove(ArrayNode steps, String name) {
    int before = steps.size();
    steps.removeIf(it -> it.path("name").asText().equals(name));
    return steps.size() < before;
  }

  /** Returns the JSON from which a view can be read. */
  public static JsonNode toSteps(JsonNode json) {
    List<JsonNode> steps = new ArrayList<>();
    if (json.path(STACK).isTextual()) {
      steps.add(step(EntryKind.STACK.entry(), json.get(STACK).asText()));
    }
    if (json.path(FAILURE).isObject()) {
      steps.add(step(FAILURE + ":", json.get(FAILURE).toString()));
    }
    if (json.path(RETRY_REFUSAL).isTextual()) {
      steps.add(step(EntryKind.RETRY_REFUSAL.entry(), json.get(RETRY_REFUSAL).asText()));
    }
    for (String mark : MARKS) {
      if (json.path(mark).asBoolean()) {
        steps.add(step(mark + ":", ""));
      }
    }
    if (steps.isEmpty()) {
      return json;
    }
    ObjectNode copy = json.deepCopy();
    copy.withArrayProperty(STEPS).addAll(steps);
    return copy;
  }

  /** Returns a view with the unread signals of the JSON from which it was read. */
  public static TaskView withUnread(TaskView it, JsonNode json) {
    List<TaskView.Step> steps = Wire.read(json, UnreadSignals.class).attachTo(it.output().steps());
    return new TaskView(
        it.id(),
        it.kind(),
        it.status(),
        it.latest(),
        new TaskView.Output(it.result(), it.error(), steps),
        it.why(),
        it.history(),
        it.stale(),
        it.whyCode());
  }

  public static TaskDetails withUnread(TaskDetails it, JsonNode json) {
    return new TaskDetails(
        withUnread(it.view(), json),
        it.times(),
        it.group(),
        it.after(),
        it.payload(),
        it.isPermanentFailure(),
        it.awaitedBy(),
        it.metadata(),
        it.awaitedSignals());
  }

  private static JsonNode step(String name, String text) {
    return Wire.write(new TaskView.Step(name, Instant.EPOCH, Optional.empty(), Bytes.utf8(text)));
  }
}
