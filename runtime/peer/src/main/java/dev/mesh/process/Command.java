package dev.mesh.process;

import dev.mesh.protocols.Bytes;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A command to run in the background. Its words, folder and values may have any bytes but zero,
 * whatever the locale of this JVM.
 *
 * @param folder an absolute path; if empty, the working folder of this JVM
 * @param inherited the names of the variables that the command gets from this JVM
 * @param variables further variables, whose names satisfy {@link #isVariableName}
 * @param isProgramPinned whether a relative program name, and relative entries of {@code PATH},
 *     refer to the working folder of this JVM, so that {@code folder} cannot choose the program
 */
public record Command(
    List<Bytes> words,
    Optional<Bytes> folder,
    List<String> inherited,
    Map<String, Bytes> variables,
    boolean isProgramPinned) {
  private static final Pattern NAME = Pattern.compile("[A-Za-z_][A-Za-z0-9_]*");

  public Command {
    if (words.isEmpty()
        || !variables.keySet().stream().allMatch(Command::isVariableName)
        || Stream.of(words.stream(), folder.stream(), variables.values().stream())
            .flatMap(it -> it)
            .anyMatch(Command::hasZero)) {
      throw new IllegalArgumentException(
          "a command needs a program, valid names of variables, and no zero byte");
    }
  }

  public static boolean isVariableName(String name) {
    return NAME.matcher(name).matches();
  }

  public static boolean hasZero(Bytes word) {
    for (int i = 0; i < word.length(); i++) {
      if (word.at(i) == 0) {
        return true;
      }
    }
    return false;
  }

  /** Returns this command with another folder. */
  public Command in(Bytes other) {
    return new Command(words, Optional.of(other), inherited, variables, isProgramPinned);
  }
}
