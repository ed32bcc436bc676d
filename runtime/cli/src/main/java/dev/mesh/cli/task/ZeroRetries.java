package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Optional;

/**
 * The meaning of {@code --retries 0}. A task with neither retries nor a back-off gets the retries
 * of its typed kind, so "no retry" needs a back-off.
 */
public final class ZeroRetries {
  private ZeroRetries() {}

  /** Adds the back-off, which no run uses. The task must not be the repetition of a stored one. */
  public static void enforce(ObjectNode task) {
    if (leavesRetriesToKind(task)) {
      task.putObject("backoff").put("first", "200ms").put("longest", "30s");
    }
  }

  /** Returns the warning for a task that must stay as it is, or its repetition would conflict. */
  public static Optional<String> warning(ObjectNode task, String remedy) {
    return leavesRetriesToKind(task)
        ? Optional.of(
            "mesh: if the kind %s is typed, it keeps its own retries in spite of --retries 0; %s"
                .formatted(task.path("kind").asText(), remedy))
        : Optional.empty();
  }

  private static boolean leavesRetriesToKind(ObjectNode task) {
    return !task.hasNonNull("backoff") && !task.path("kind").asText().equals("exec");
  }
}
