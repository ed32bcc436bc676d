package dev.mesh.testkit.workflow;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.File;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class KitLogTest {
  /** Runs a workflow whose step fails once. */
  static final class Program extends KitFixture {
    public static void main(String[] arguments) {
      Program program = new Program();
      program.deploy(steps -> steps.start(program.failing("bank", 1)).get());
      program.begin();
    }
  }

  @Test
  void aProjectWithoutSlf4jSeesTheWarnings() throws Exception {
    String classPath =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
            .filter(it -> !it.contains("slf4j"))
            .collect(joining(File.pathSeparator));
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Process jvm =
        new ProcessBuilder(
                java, "-XX:TieredStopAtLevel=1", "-cp", classPath, Program.class.getName())
            .redirectErrorStream(true)
            .start();
    String log = KitFixture.text(jvm.getInputStream().readAllBytes());
    assertEquals(0, jvm.waitFor(), log);
    KitFixture.assertContains("java.io.IOException: bank is down", log);
  }
}
