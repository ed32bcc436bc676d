package dev.mesh.cli.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.Main;
import dev.mesh.cli.client.Console;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Runs the benchmark with fake peers. */
@Tag("long")
@ResourceLock("mesh.launcher")
class BenchRestartCommandTest {
  @TempDir Path folder;

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  @AfterEach
  void forgetLauncher() {
    FakeLauncher.forget();
  }

  @Test
  void restartsEachPeerAndMeasuresEachKindOfOperation() throws IOException {
    FakeLauncher.use(folder, FakeLauncher.PEER);
    int exitCode =
        Main.execute(
            new PrintWriter(out, true),
            new PrintWriter(err, true),
            "bench",
            "restart",
            "--warm-up",
            "1s",
            "--json");
    assertEquals(0, exitCode, err.toString());
    List<String> lines = out.toString().lines().toList();
    assertEquals(3, lines.size());
    for (String line : lines) {
      JsonNode operations = Console.MAPPER.readTree(line).path("operations");
      assertEquals(List.of("write", "read", "task"), operations.findValuesAsText("kind"));
      operations.forEach(kind -> {
        assertTrue(kind.path("operations").asLong() > 0, line);
        assertEquals(0, kind.path("failures").asLong(), line);
      });
    }
  }
}
