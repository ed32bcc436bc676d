package dev.mesh.cli.run;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.TaskText;
import dev.mesh.task.builtin.StoredOutput;
import java.util.Base64;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a command has left in its task of kind {@code exec}.
 *
 * @param json the result of a completed task, or the second line of a failed task's error
 */
record CommandResult(JsonNode json) {
  private static final Pattern EXIT_CODE = Pattern.compile("' ended with exit code (\\d{1,3})");

  /** Returns empty for other kinds, and for a failure that has only a text. */
  static Optional<CommandResult> of(JsonNode task) {
    if (!isCommand(task)) {
      return Optional.empty();
    } else if (TaskText.isCompleted(task)) {
      return parse(TaskText.result(task));
    }
    String[] lines = task.path("error").asText().split("\n", -1);
    // A task that is cancelled between two attempts may still have the error of the first.
    return lines.length == 2 && TaskText.status(task).equals("failed")
        ? parse(lines[1]).filter(it -> it.json.has("stdout") && it.json.has("truncated"))
        : Optional.empty();
  }

  private static boolean isCommand(JsonNode task) {
    return task.path("kind").asText().equals("exec");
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

  /** Returns the exit code of a task's command; empty if no command has exited by itself. */
  static OptionalInt exitCode(JsonNode task) {
    Optional<CommandResult> result = of(task);
    if (result.isPresent()) {
      JsonNode code = result.get().json.path("exitCode");
      return code.isInt() ? OptionalInt.of(code.asInt()) : OptionalInt.empty();
    }
    Matcher text = EXIT_CODE.matcher(task.path("error").asText());
    return isCommand(task) && text.find()
        ? OptionalInt.of(Integer.parseInt(text.group(1)))
        : OptionalInt.empty();
  }

  /** Returns how many bytes of standard output a task has delivered. */
  static long stdoutBytes(JsonNode task) {
    return of(task)
        .map(
            it ->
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

  boolean lackedFolder() {
    return json.path("cwdMissing").asBoolean();
  }
}
