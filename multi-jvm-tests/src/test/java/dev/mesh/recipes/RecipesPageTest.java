package dev.mesh.recipes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecipesPageTest {
  private static final Path SOURCES = Path.of("src/test/java/dev/mesh/recipes");
  private static final Pattern BLOCK = Pattern.compile("(?ms)^```java\n(.*?)^```$");
  private static final Pattern HANDLER = Pattern.compile("(?ms)throws Exception \\{$(.*?)^  }$");

  @ParameterizedTest
  @ValueSource(strings = {"workflows/recipes.md", "workflows/sagas.md"})
  void showsTheTestedClassesInUnderFortyLinesEach(String page) throws IOException {
    List<String> blocks =
        javaBlocks("runtime/docs/" + page).stream().filter(it -> it.startsWith("class ")).toList();
    assertFalse(blocks.isEmpty());
    for (String block : blocks) {
      String name = block.split(" ", 3)[1];
      String source = Files.readString(SOURCES.resolve(name + ".java"));
      assertEquals(
          withoutLayout(source.substring(source.indexOf("\nclass "))), withoutLayout(block));
      assertTrue(block.lines().count() < 40, name + " is too long");
    }
  }

  @Test
  void thePageOfTheRulesShowsTheTestedPrograms() throws IOException {
    String source = Files.readString(SOURCES.resolve("Rules.java"));
    assertEquals(
        HANDLER.matcher(source).results().map(it -> withoutLayout(it.group(1).strip())).toList(),
        javaBlocks("runtime/docs/start/rules.md").stream()
            .map(it -> withoutLayout(it.strip()))
            .toList());
  }

  static List<String> javaBlocks(String page) throws IOException {
    return BLOCK
        .matcher(Files.readString(Path.of("..", page)))
        .results()
        .map(it -> it.group(1))
        .toList();
  }

  /** Removes all white space, except for one space between two words. */
  private static String withoutLayout(String code) {
    return code.replaceAll("\\s+", " ").replaceAll("\\B | \\B", "");
  }
}
