package dev.mesh.langchain4j;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.langchain4j.ScriptedProvider.Call;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.TaskHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the text of the recipe with which the manual's page opens. */
@Tag("lane2")
class RecipeTest extends AgentFixture {
  @Test
  void theRecipeWaitsForItsApproval(@TempDir Path folder) throws Exception {
    String page = Files.readString(Path.of("..", "docs", "agents/langchain4j.md"));
    String recipe =
        Pattern.compile("(?ms)^```java\n(.*?)^```$")
            .matcher(page)
            .results()
            .findFirst()
            .orElseThrow()
            .group(1);
    assertTrue(recipe.lines().count() < 40);
    serveCalls(new Call("price", "7"), new Call("refund", "7"));
    Path source = Files.writeString(folder.resolve("Support.java"), recipe);
    ProcessBuilder launcher = Processes.java("recipe", source.toString());
    launcher
        .environment()
        .putAll(
            Map.of(
                "MESH_URL",
                Processes.peer(),
                "OPENAI_BASE_URL",
                provider.url(),
                "OPENAI_API_KEY",
                ScriptedProvider.KEY));
    Process worker = launcher.start();
    try {
      Kind<String, String> support = Kind.workflow("support", String.class, String.class);
      TaskHandle<String> task = workflows.start(support.task("Refund order 7"));
      task.signal(Signal.of("approved", Boolean.class), true);

      assertEquals("order 7 has cost 42 euros|refunded 7", resultOf(task));
      assertEquals(resultOf(task), task.stream().readToEnd());
    } finally {
      worker.destroyForcibly();
    }
  }
}
