package dev.mesh.http.json;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.Spelling;
import dev.mesh.task.Task;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Accepts a submitted task that has fields of the client's own, as early releases did. This is
 * deprecated, so the answer has a warning. A field whose name is close to a task's field counts as
 * misspelt, and is refused.
 */
public final class ExtraFields {
  private ExtraFields() {}

  /** A submitted task, and the warning if it had extra fields. */
  public record Submission(Task task, Optional<String> warning) {
    /** Adds the warning to the answer, if there is one. */
    public ObjectNode warnIn(ObjectNode answer) {
      warning.ifPresent(text -> answer.put("warning", text));
      return answer;
    }
  }

  /** Parses a task like {@link TaskJson#parse(byte[], Instant)}, but accepts extra fields. */
  public static Submission parse(byte[] json, Instant now) {
    ObjectNode task = TaskJson.object(json);
    Optional<String> warning = removeFrom(task);
    return new Submission(TaskJson.parse(task, now), warning);
  }

  /** Removes the extra fields of a task. Returns the warning, if there were any. */
  public static Optional<String> removeFrom(ObjectNode task) {
    List<String> extra = new ArrayList<>();
    task.fieldNames().forEachRemaining(extra::add);
    extra.removeIf(name -> !isExtra(name));
    if (extra.isEmpty()) {
      return Optional.empty();
    }
    task.remove(extra);
    return Optional.of(
        "a task has no field '%.200s', so it is ignored; leave it out, or put it into the payload"
            .formatted(String.join("', '", extra)));
  }

  private static boolean isExtra(String name) {
    return !TaskJson.FIELDS.contains(name) && Spelling.nearest(name, TaskJson.FIELDS).isEmpty();
  }
}
