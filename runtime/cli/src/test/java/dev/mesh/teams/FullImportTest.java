package dev.mesh.teams;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A team's import for which the mesh has too little room. */
@Tag("lane2")
class FullImportTest {
  private static final int LINES = 1_200;

  /** About 450 lines find no room. They wait twice for 10 s, and in small batches 14 times. */
  @Test
  @Timeout(100)
  void linesWithoutRoomWaitTogether(@TempDir Path folder) {
    try (SecurePeer peer = new SecurePeer(folder, "mesh.tasks.max-open-bytes = 1MiB")) {
      peer.token("billing-app", "team: billing").get("/v1/tasks").ok();
      User shop = peer.token("shop-app", "team: shop");
      String line = "{\"id\":\"shop.%d\",\"kind\":\"shop.pack\",\"payload\":\"%s\"}\n";
      String body =
          IntStream.range(0, LINES)
              .mapToObj(it -> line.formatted(it, "x".repeat(930)))
              .collect(Collectors.joining());
      List<String> answers =
          shop.send("POST", "/v1/tasks", body, "Content-Type", "application/x-ndjson")
              .text()
              .lines()
              .toList();
      assertEquals(LINES, answers.size());
      for (int at = 0; at < LINES; at++) {
        assertTrue(answers.get(at).contains("\"shop.%d\"".formatted(at)), answers.get(at));
      }
      long refused = answers.stream().filter(it -> it.contains("too-much")).count();
      assertTrue(refused > 400 && refused < 500, refused + " lines are refused");
    }
  }
}
