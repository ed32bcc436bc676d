package dev.mesh.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * The manual's lists of settings and commands are those of this build. {@code
 * -Dmesh.surface.update=true} writes them again, and keeps the rest of each page.
 */
class GeneratedPagesTest {
  private static final String UPDATE = "mesh.surface.update";
  private static final String MARK = "<!-- GeneratedPagesTest writes all that follows. -->";
  private static final Path PAGES = Path.of("../docs/reference");
  private static final List<Path> MODULES_WITH_SETTINGS =
      List.of(Path.of("../peer"), Path.of("../../persistence"));

  @Test
  void theListOfSettingsIsCurrent() throws IOException {
    assertCurrent("settings.md", settings());
  }

  @Test
  void theListOfCommandsIsCurrent() throws IOException {
    assertCurrent("commands.md", CommandsReference.render(Main.commandLine()));
  }

  /** Notices a further module with settings, and a key that {@link SettingsReference} misreads. */
  @Test
  void theListOfSettingsHasEachKeyThatAPeerReads() throws IOException {
    String list = settings();
    List<String> keys =
        ConfigFactory.parseResources("reference.conf")
            .withOnlyPath("mesh")
            .resolve()
            .entrySet()
            .stream()
            .map(Map.Entry::getKey)
            .toList();

    assertFalse(keys.isEmpty());
    assertEquals(List.of(), keys.stream().filter(it -> !list.contains(Markdown.code(it))).toList());
  }

  private static String settings() throws IOException {
    List<String> lines = new ArrayList<>();
    for (Path module : MODULES_WITH_SETTINGS) {
      lines.addAll(Files.readAllLines(module.resolve("src/main/resources/reference.conf")));
    }
    return SettingsReference.render(lines);
  }

  private static void assertCurrent(String name, String generated) throws IOException {
    Path page = PAGES.resolve(name);
    List<String> lines = Files.readAllLines(page);
    int end = lines.indexOf(MARK) + 1;
    assertTrue(end > 0, name + " lacks the line " + MARK);
    String wanted = String.join("\n", lines.subList(0, end)) + "\n\n" + generated + "\n";
    if (Boolean.getBoolean(UPDATE)) {
      Files.writeString(page, wanted);
    } else {
      assertIterableEquals(
          wanted.lines().toList(),
          lines,
          "%s is out of date; run this test with -D%s=true".formatted(name, UPDATE));
    }
  }
}
