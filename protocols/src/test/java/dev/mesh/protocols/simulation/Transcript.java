package dev.mesh.protocols.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A human-readable scenario that a test replays. The file holds commands (lines that begin with
 * {@code >}) and, under each, what the peers then do. With {@code -Dmesh.transcripts.rewrite=true},
 * the test rewrites the file with what the peers do now: review the diff before you commit it.
 */
public final class Transcript {
  private static final Path FOLDER =
      Path.of("..", "protocols", "src", "test", "resources", "dev", "mesh", "protocols");

  private Transcript() {}

  /** Returns the transcripts in a folder beside this package's resources, sorted by name. */
  public static Stream<Path> in(String folder) throws IOException {
    try (Stream<Path> files = Files.list(FOLDER.resolve(folder))) {
      return files.filter(file -> file.toString().endsWith(".txt")).sorted().toList().stream();
    }
  }

  /**
   * Replays a transcript and checks that the peers do what it says.
   *
   * @param execute executes a command and returns the lines that describe what happened
   */
  public static void check(Path file, Function<String, List<String>> execute) throws IOException {
    List<String> written = Files.readAllLines(file);
    List<String> happened =
        written.stream()
            .filter(line -> !line.startsWith("  "))
            .flatMap(line -> Stream.concat(Stream.of(line), results(line, execute)))
            .toList();
    if (Boolean.getBoolean("mesh.transcripts.rewrite")) {
      Files.write(file, happened);
    } else {
      assertEquals(String.join("\n", written), String.join("\n", happened));
    }
  }

  private static Stream<String> results(String line, Function<String, List<String>> execute) {
    return line.startsWith("> ")
        ? execute.apply(line.substring(2)).stream().map("  "::concat)
        : Stream.empty();
  }
}
