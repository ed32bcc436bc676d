package dev.mesh.task.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.TaskView;
import dev.mesh.wire.Wire;
import java.time.Instant;
import java.util.Optional;

/**
 * Moves a task's stack between its two places. A {@link TaskView} has it among its steps. JSON has
 * it in a field, so that programs that list the steps of a failed task find no new one.
 */
public final class StackJson {
  private static final String STACK = "stack";
  private static final String STEPS = "steps";

  private StackJson() {}

  /** Moves the stack of a task out of the steps in its JSON. */
  public static void toField(TaskView task, ObjectNode json) {
    if (task.stack().isPresent() && json.get(STEPS) instanceof ArrayNode steps) {
      json.put(STACK, task.stack().get());
      steps.removeIf(it -> EntryKind.STACK.matches(it.path("name").asText()));
      if (steps.isEmpty()) {
        json.remove(STEPS);
      }
    }
  }

  /** Returns the JSON from which a view can be read. */
  public static JsonNode toStep(JsonNode json) {
    if (!json.path(STACK).isTextual()) {
      return json;
    }
    Bytes stack = Bytes.utf8(json.get(STACK).asText());
    ObjectNode copy = json.deepCopy();
    copy.withArrayProperty(STEPS)
        .add(
            Wire.write(
                new TaskView.Step(
                    EntryKind.STACK.entry(), Instant.EPOCH, Optional.empty(), stack)));
    return copy;
  }
}
