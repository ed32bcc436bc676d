package dev.mesh.remote;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("lane2")
class VirtualThreadsTest {
  /** With a single carrier, any wait that pins its thread stops the run. */
  @Test
  void handlersAndStepsShareOneCarrier(@TempDir Path folder) throws Exception {
    Path jdk = Path.of(System.getProperty("java.home"));
    Path log = folder.resolve("log");
    Process run =
        new ProcessBuilder(
                jdk.resolve("bin/java").toString(),
                "-Xmx256m",
                "-XX:TieredStopAtLevel=1",
                "-Djdk.virtualThreadScheduler.parallelism=1",
                "-Djdk.virtualThreadScheduler.maxPoolSize=1",
                "-cp",
                System.getProperty("java.class.path"),
                VirtualThreadsRun.class.getName(),
                folder.resolve("data").toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      boolean hasEnded = run.waitFor(scaledSeconds(100).toSeconds(), TimeUnit.SECONDS);
      assertTrue(hasEnded, Files.readString(log));
      assertEquals(0, run.exitValue(), Files.readString(log));
    } finally {
      run.destroyForcibly().waitFor();
    }
  }
}
