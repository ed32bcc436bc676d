package dev.mesh.task.telemetry;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalDouble;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads the made-up cgroups that the tests of all three libraries share. */
class QuotaLoadTest {
  @TempDir Path folder;
  private long nowNanos;

  @Test
  void isTheUsedShareOfTheLowestQuota() throws IOException {
    for (JsonNode row :
        new ObjectMapper().readTree(Path.of("../conformance/loads.json").toFile())) {
      Path root = Files.createTempDirectory(folder, "");
      QuotaLoad load = new QuotaLoad(root, () -> nowNanos);
      write(root, row.get("files"));
      assertEquals(OptionalDouble.of(Double.NaN), load.measure());
      nowNanos += 1_000_000_000;
      write(root, row.get("afterOneSecond"));
      assertEquals(
          row.get("percent").asInt(),
          Math.round(100 * load.measure().orElseThrow()),
          row.get("name").asText());
    }
  }

  @Test
  void isEmptyWithoutAQuota() {
    assertEquals(OptionalDouble.empty(), new QuotaLoad(folder, () -> nowNanos).measure());
  }

  private static void write(Path root, JsonNode files) throws IOException {
    for (Map.Entry<String, JsonNode> it : files.properties()) {
      Path file = root.resolve(it.getKey());
      Files.createDirectories(file.getParent());
      Files.writeString(file, it.getValue().asText() + "\n");
    }
  }
}
