package dev.mesh.alerts;

import dev.mesh.protocols.StableHash;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Reduces an error to what remains without its numbers, ids and paths. */
final class ErrorPattern {
  private static final String ANY = "*";

  /** A list has only the first 300 characters of an error, so the last words may be cut. */
  private static final int MAX_WORDS = 30;

  private static final Pattern COLOUR = Pattern.compile("\\e\\[[0-9;:]*+m");

  /** The error of a command: its arguments are its input, and its output follows the reason. */
  private static final Pattern COMMAND =
      Pattern.compile(
          "(?s)('\\S+)(?: .*?)?(' ended with exit code .*?)(?:\\n(?:\\{|standard output: ).*)?");

  /** A URL, the id in the mesh's own errors, or a quoted path, which may have spaces. */
  private static final Pattern PHRASE =
      Pattern.compile(
          "\\b[a-z]++://[^\\s'\"]*[^\\s'\":,.)]|(?<=task ')[^' ]++(?=')"
              + "|(?<=['\"])(?:[.~]*+/|[A-Z]:\\\\)[^'\"\\n]*+(?=['\"])");

  /** A word does not end with a dot or a colon. */
  private static final Pattern WORD =
      Pattern.compile("[\\p{L}\\p{N}_@/\\\\~%+.:-]*[\\p{L}\\p{N}_/\\\\%]");

  /** A word with a digit, a path, a mail address, a hash, or a file's name. */
  private static final Pattern VARIABLE =
      Pattern.compile(".*[\\p{N}/\\\\@].*|[a-fA-F]{8,}|.+\\.[a-z]{1,7}");

  private static final Pattern CLASS_NAME = Pattern.compile("[\\w.]+(Exception|Error)");
  private static final Pattern QUOTED = Pattern.compile("['\"‘]\\*['\"’]");
  private static final Pattern SEVERAL = Pattern.compile("\\*(?:[, ]++\\*)++");

  private ErrorPattern() {}

  /** Returns a name that all errors with the same pattern share: 16 hexadecimal digits. */
  static String idOf(String error, String task) {
    return HexFormat.of().toHexDigits(StableHash.of(of(error, task)));
  }

  /**
   * @param task the id of the task that has failed with the error
   */
  static String of(String error, String task) {
    String text = withoutColours(error);
    Matcher command = COMMAND.matcher(text);
    if (command.matches()) {
      text = command.group(1) + command.group(2);
    }
    text = PHRASE.matcher(text).replaceAll(ANY);
    text = text.replace("'" + task + "'", "'*'").replace('"' + task + '"', "\"*\"");
    text =
        WORD.matcher(text)
            .replaceAll(
                it -> isVariable(it.group(), task) ? ANY : Matcher.quoteReplacement(it.group()));
    text = QUOTED.matcher(text).replaceAll(ANY); // tools quote only the paths that need it
    return Arrays.stream(SEVERAL.matcher(text).replaceAll(ANY).strip().split("\\s+"))
        .limit(MAX_WORDS)
        .collect(Collectors.joining(" "));
  }

  static String withoutColours(String error) {
    return COLOUR.matcher(error).replaceAll("");
  }

  /** An id of letters alone may be a word of the message, so it counts only in quotes. */
  private static boolean isVariable(String word, String task) {
    return (VARIABLE.matcher(word).matches() && !CLASS_NAME.matcher(word).matches())
        || (word.equals(task) && !task.chars().allMatch(Character::isLetter));
  }
}
