package dev.mesh.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.List;

/**
 * Prepares the words of a command that inherits this JVM's standard input, and so cannot get a
 * {@link StartScript}.
 */
final class ForegroundWords {
  /** The x keeps the shell from removing line breaks at the end of a word. */
  private static final String DECODE =
      """
      for mesh_word do
        case $mesh_word in *\\\\*) mesh_word=$(printf %bx "$mesh_word") mesh_word=${mesh_word%x} ;; esac
        shift; set -- "$@" "$mesh_word"
      done
      exec "$@"
      """;

  private ForegroundWords() {}

  /**
   * Checks the program, and returns the words to start. Without a locale, the JVM would pass
   * question marks for characters beyond ASCII; a shell then restores these as UTF-8.
   */
  static List<String> of(List<String> command) throws CannotRunException {
    String program = command.get(0);
    if (isPassable(program) && Programs.find(program, Programs.path()).isEmpty()) {
      throw program.contains("/") && new File(program).exists()
          ? CannotRunException.notExecutable(program)
          : CannotRunException.noProgram(program);
    }
    return command.stream().allMatch(ForegroundWords::isPassable) ? command : throughShell(command);
  }

  private static boolean isPassable(String word) {
    return Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"))
        .newEncoder()
        .canEncode(word);
  }

  static List<String> throughShell(List<String> command) {
    List<String> words = new ArrayList<>(List.of(Programs.SHELL, "-c", DECODE, "sh"));
    command.forEach(word -> words.add(escape(word)));
    return words;
  }

  private static String escape(String word) {
    StringBuilder text = new StringBuilder();
    for (byte it : word.getBytes(UTF_8)) {
      text.append(it < 0 || it == '\\' ? "\\0%03o".formatted(it & 0xff) : Character.toString(it));
    }
    return text.toString();
  }
}
