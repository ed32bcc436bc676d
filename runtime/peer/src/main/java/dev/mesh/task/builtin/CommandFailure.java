package dev.mesh.task.builtin;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The fields in the error of a failed {@code exec}. A ledger stores a failure as a text, so that
 * text has a fixed form, which is the same in all releases. It begins with one of these, before any
 * output of the command:
 *
 * <pre>
 * 'COMMAND' ended with exit code NUMBER
 * 'COMMAND' was killed after DURATION
 * </pre>
 *
 * @param exitCode empty if no command has exited by itself
 * @param output the second of two lines, if the payload has asked for the whole output
 */
public record CommandFailure(OptionalInt exitCode, boolean hasTimedOut, Optional<JsonNode> output) {
  private static final Pattern ENDING =
      Pattern.compile("' (?:ended with exit code (\\d{1,3})|was killed after )");

  /** Reads the error of a task. Any other failure has none of the fields. */
  public static CommandFailure parse(String error) {
    Matcher ending = ENDING.matcher(error);
    if (!error.startsWith("'") || !ending.find()) {
      return new CommandFailure(OptionalInt.empty(), false, Optional.empty());
    }
    String code = ending.group(1);
    String[] lines = error.split("\n", -1);
    return new CommandFailure(
        code == null ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(code)),
        code == null,
        Optional.of(lines[lines.length - 1])
            .filter(last -> lines.length == 2 && last.startsWith("{"))
            .flatMap(last -> Json.object(last.getBytes(UTF_8)))
            .filter(json -> json.has("stdout") && json.has("truncated")));
  }

  static String exited(String command, int exitCode) {
    return "'%s' ended with exit code %d".formatted(withoutEndings(command), exitCode);
  }

  static String timedOut(String command, Duration timeout) {
    return "'%s' was killed after %s".formatted(withoutEndings(command), timeout);
  }

  /** Adds a blank to words that look like an ending, so that the first ending is the real one. */
  private static String withoutEndings(String command) {
    return ENDING.matcher(command).replaceAll(it -> it.group().replace("' ", "'  "));
  }

  /** Indents a line that a command has printed, if the line would pass for {@link #output}. */
  static String withoutJson(String error) {
    return parse(error).output().isPresent() ? error.replace("\n", "\n ") : error;
  }
}
