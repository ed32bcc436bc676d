package dev.mesh.cli.node;

import static dev.mesh.cli.node.TestNode.assertHas;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.Console;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.served.Hook;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MilestonesTest {
  @TempDir private Path folder;

  private String hookWritingItsInput(String name) {
    return "mesh.hooks.%s = [sh, \"-c\", \"cat > '%s'\"]\n".formatted(name, folder.resolve(name));
  }

  private JsonNode read(String file) throws IOException {
    return Console.MAPPER.readTree(folder.resolve(file).toFile());
  }

  @Test
  void recordsTheStartAJobAndTheStopAndRunsTheirHooks() throws IOException {
    String hooks =
        Stream.of("after-start", "before-job", "after-job", "before-stop")
            .map(this::hookWritingItsInput)
            .collect(Collectors.joining());
    Path tasks =
        Files.writeString(folder.resolve("tasks.jsonl"), "{\"kind\":\"echo\"}\n".repeat(3));

    try (TestNode node =
        TestNode.start(folder.resolve("data"), hooks + "mesh.hooks.timeout = 20s")) {
      MeshClient client = node.client(Credentials.NONE);
      String settings = "/v1/memory/mesh/mesh:settings:" + node.mesh().self();
      await()
          .ignoreExceptions()
          .untilAsserted(() -> assertEquals(read("after-start"), client.get(settings)));
      assertHas("election-timeout", read("after-start").path("consensus"));

      node.run(0, "run", tasks.toString());
      String job = read("before-job").path("job").asText();
      assertEquals(read("before-job"), client.get("/v1/memory/mesh/mesh:network:" + job));
      assertEquals(read("after-job"), client.get("/v1/memory/mesh/mesh:metrics:" + job));
      assertEquals(3, read("after-job").at("/tasks/completed").asInt());
    }

    assertEquals(read("before-stop"), read("data/last-report.json"));
    try (TestNode again = TestNode.start(folder.resolve("data"), "")) {
      assertEquals(
          3,
          again
              .client(Credentials.NONE)
              .get("/v1/report")
              .at("/metrics/attempts/succeeded/total")
              .asInt());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "false, 60000, exit code 1",
    "sleep 999, 100, was killed",
    "no-such-program, 100, did not start"
  })
  void aHookThatFailsSaysWhy(String command, long timeoutMillis, String reason) {
    Hook hook =
        new Hook("after-job", List.of(command.split(" ")), Duration.ofMillis(timeoutMillis));

    assertHas(reason, hook.run(TestNode.json("")).toCompletableFuture().join());
  }
}
