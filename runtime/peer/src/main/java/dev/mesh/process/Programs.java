package dev.mesh.process;

import java.io.File;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the programs of this machine. */
final class Programs {
  static final String SHELL = "/bin/sh";

  /** Where the system's tools are looked up. */
  static final String TOOL_PATH = "/usr/bin:/bin:" + path();

  /** The words that run a command in a new session. macOS has no {@code setsid}, but has Perl. */
  private static final List<String> NEW_SESSION =
      find("setsid", TOOL_PATH)
          .map(List::of)
          .or(() -> find("perl", TOOL_PATH).map(Programs::newSessionByPerl))
          .orElse(List.of());

  private Programs() {}

  static List<String> newSessionByPerl(String perl) {
    return List.of(perl, "-MPOSIX=setsid", "-e", "setsid; exec {$ARGV[0]} @ARGV; exit 126", "--");
  }

  static boolean canStartSession() {
    return !NEW_SESSION.isEmpty();
  }

  /** Makes a command the leader of a new session and process group, if this machine can. */
  static List<String> inNewSession(List<String> command) {
    List<String> words = new ArrayList<>(NEW_SESSION);
    words.addAll(command);
    return words;
  }

  static String path() {
    return System.getenv().getOrDefault("PATH", "/usr/local/bin:/usr/bin:/bin");
  }

  /** Finds an executable file as a shell does. */
  static Optional<String> find(String program, String path) {
    Stream<File> candidates =
        program.contains("/")
            ? Stream.of(new File(program))
            : Stream.of(path.split(":", -1)).map(it -> new File(it.isEmpty() ? "." : it, program));
    return candidates.filter(it -> it.isFile() && it.canExecute()).map(File::getPath).findFirst();
  }
}
