package dev.mesh.cli.run;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GlobTest {
  @TempDir Path folder;

  @Test
  void givesUpAGlobThatTakesTooLong() throws IOException {
    Files.createFile(folder.resolve("a".repeat(40)));
    assertRefused("fewer wildcards", "*a".repeat(8) + "b"); // about 100 million ways to fail
  }

  @Test
  void refusesAMalformedGlob() {
    assertRefused("is no glob", "{a");
  }

  private void assertRefused(String reason, String glob) {
    CliException refusal =
        assertThrows(
            CliException.class, () -> Glob.files(folder + "/" + glob, Duration.ofMillis(1)));
    assertEquals(ExitCode.WRONG_USAGE, refusal.exitCode());
    assertTrue(refusal.getMessage().contains(reason), refusal.getMessage());
  }
}
