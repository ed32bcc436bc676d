package dev.mesh.cli.run;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.TaskText;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.builtin.CommandFailure;
import dev.mesh.task.builtin.StoredOutput;
import java.util.Base64;
import java.util.Optional;

/**
 * What a command has left in its task of kind {@code exec}.
 *
 * @param json the result of a completed task, or the second line of a failed task's error
 */
record CommandResult(JsonNode json) {
  /** Returns empty for other kinds, and for a failure that has only a text. */
  static Optional<CommandResult> of(TaskView task) {
    return isCommand(task) && task.status() == TaskStatus.COMPLETED
        ? parse(TaskText.result(task))
        : failure(task).output().map(CommandResult::new);
  }

  /** Returns how the command of a task has failed; all fields are empty for other tasks. */
  static CommandFailure failure(TaskView task) {
    // A task that is cancelled between two attempts may still have the error of the first.
    boolean hasFailed = isCommand(task) && task.status() == TaskStatus.FAILED;
    return CommandFailure.parse(hasFailed ? task.error().orElse("") : "");
  }

  private static boolean isCommand(TaskView task) {
    return task.kind().equals("exec");
  }

  private static Optional<CommandResult> parse(String text) {
    try {
      return Optional.of(Console.MAPPER.readTree(text))
          .filter(JsonNode::isObject)
          .map(CommandResult::new);
    } catch (JsonProcessingException e) {
      return Optional.empty();
    }
  }

  /** Returns how many bytes of standard output a task has delivered. */
  static long stdoutBytes(TaskView task) {
    return of(task)
        .map(it ->
            it.stored()
                .map(StoredOutput::stdoutBytes)
                .orElseGet(() -> (long) it.bytes("stdout").length))
        .orElse(0L);
  }

  /**
   * Returns the bytes of a stream that are in the task itself.
   *
   * @param stream {@code stdout} or {@code stderr}
   */
  byte[] bytes(String stream) {
    return json.has(stream + "Base64")
        ? Base64.getDecoder().decode(json.get(stream + "Base64").asText())
        : json.path(stream).asText().getBytes(UTF_8);
  }

  Optional<StoredOutput> stored() {
    return StoredOutput.of(json);
  }

  /** Returns whether a part of the output is neither in the task nor in the shared memory. */
  boolean isIncomplete() {
    return json.path("truncated").asBoolean() && stored().isEmpty();
  }

  Optional<String> warning() {
    return Optional.ofNullable(json.path("warning").textValue());
  }

  boolean lackedFolder() {
    return json.path("cwdMissing").asBoolean();
  }
}
