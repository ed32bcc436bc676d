package dev.mesh.task.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.TaskView;
import dev.mesh.wire.Wire;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Moves a task's stack, the refusal of its retry, and its marks for stopping and stuck, between
 * their two places. A {@link TaskView} has them among its steps. JSON has them in fields, so that
 * programs that list the steps of a task find no new one.
 */
public final class StepFields {
  private static final String STACK = "stack";
  private static final String RETRY_REFUSAL = "retryRefusal";
  private static final String STEPS = "steps";

  /** The fields that are true or missing. The step of each has that name and a colon. */
  private static final List<String> MARKS = List.of("stopping", "stuck");

  private StepFields() {}

  /** Moves these facts out of the steps in a task's JSON. */
  public static void toFields(TaskView task, ObjectNode json) {
    if (json.get(STEPS) instanceof ArrayNode steps) {
      task.stack().ifPresent(it -> json.put(STACK, it));
      remove(steps, EntryKind.STACK.entry());
      retryRefusalOf(task).ifPresent(it -> json.put(RETRY_REFUSAL, it));
      remove(steps, EntryKind.RETRY_REFUSAL.entry());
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

  /** Returns whether a step only says that its task is stopping, stuck, or not to be retried. */
  public static boolean isMark(String step) {
    return EntryKind.RETRY_REFUSAL.matches(step)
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

  private static JsonNode step(String name, String text) {
    return Wire.write(new TaskView.Step(name, Instant.EPOCH, Optional.empty(), Bytes.utf8(text)));
  }
}
