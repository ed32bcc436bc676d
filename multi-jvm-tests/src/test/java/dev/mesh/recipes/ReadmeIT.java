package dev.mesh.recipes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the README's first example as a program of its own, in an empty folder. */
@Tag("lane2")
class ReadmeIT {
  private static final String PROGRAM =
      """
      import dev.mesh.Mesh;
      import dev.mesh.workflow.*;
      import java.nio.file.Path;

      public class Readme {
        public static void main(String[] args) {
          %s
        }
      }
      """;

  @Test
  void theWorkflowChargesOnceAndPrintsItsResult(@TempDir Path folder) throws Exception {
    String example = RecipesPageTest.javaBlocks("README.md").get(0);
    Files.writeString(folder.resolve("Readme.java"), PROGRAM.formatted(example));
    Path log = folder.resolve("output");
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Process program =
        new ProcessBuilder(
                java,
                "-XX:TieredStopAtLevel=1",
                "-Dpekko.fail-mixed-versions=off", // for the multi-node testkit on this class path
                "-cp",
                System.getProperty("java.class.path"),
                "Readme.java")
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      boolean hasEnded = program.waitFor(3, TimeUnit.MINUTES);
      String output = Files.readString(log);
      assertTrue(hasEnded, output);
      assertEquals(0, program.exitValue(), output);
      assertLinesMatch(
          List.of("charging for a book, key [0-9a-f-]{36}", "a book goes to Oslo"),
          output.lines().filter(it -> it.contains("a book")).toList(),
          output);
    } finally {
      program.destroyForcibly().waitFor();
    }
  }
}
