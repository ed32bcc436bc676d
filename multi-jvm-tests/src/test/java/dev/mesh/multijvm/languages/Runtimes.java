package dev.mesh.multijvm.languages;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The oldest and the newest runtimes that the libraries support. A variable such as {@code
 * MESH_TEST_OLDEST_PYTHON} names the folder of each one's program; {@code .ci/run} sets them all.
 */
enum Runtimes {
  OLDEST_PYTHON("python3"),
  EXACT_PYTHON("python3"), // the oldest for exact kinds
  NEWEST_PYTHON("python3"),
  BUN("bun"),
  DENO("deno");

  private final String program;
  private final String variable = "MESH_TEST_" + name();

  Runtimes(String program) {
    this.program = program;
  }

  /** Returns a line of shell that chooses this runtime. Skips the test without the variable. */
  String orSkip() {
    String line = orDefault();
    assumeTrue(!line.isEmpty(), variable + " is not set");
    return line;
  }

  /** Returns a line of shell that chooses this runtime, or nothing without the variable. */
  String orDefault() {
    String folder = System.getenv().getOrDefault(variable, "");
    if (folder.isEmpty()) {
      return "";
    }
    assertTrue(
        Path.of(folder).isAbsolute() && Files.isExecutable(Path.of(folder, program)),
        "%s is '%s'; set it to the absolute path of a folder with %s"
            .formatted(variable, folder, program));
    return "PATH=$" + variable + ":$PATH\n";
  }
}
