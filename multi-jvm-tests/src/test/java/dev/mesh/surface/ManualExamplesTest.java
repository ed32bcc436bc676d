package dev.mesh.surface;

import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compiles the Java blocks of the manual's pages on embedding and on workflows. */
@Tag("lane2")
class ManualExamplesTest {
  private static final List<String> PAGES =
      List.of(
          "languages/embedding.md",
          "workflows/steps.md",
          "workflows/failures.md",
          "workflows/deploys.md",
          "workflows/sagas.md",
          "workflows/signals.md",
          "workflows/keys.md",
          "workflows/testing.md");
  private static final Pattern BLOCK = Pattern.compile("(?ms)^```java$(.*?)^```$");

  @Test
  void everyJavaBlockCompiles(@TempDir Path folder) throws IOException {
    List<String> examples = new ArrayList<>();
    for (String page : PAGES) {
      String text = Files.readString(Path.of("..", "runtime", "docs", page));
      List<String> blocks = BLOCK.matcher(text).results().map(it -> it.group(1)).toList();
      assertFalse(blocks.isEmpty(), page + " has no Java");
      examples.addAll(blocks);
    }
    Snippets.assertCompile(examples, folder);
  }
}
