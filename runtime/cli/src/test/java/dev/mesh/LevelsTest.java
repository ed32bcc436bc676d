package dev.mesh;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.directory.Behaviour;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Reads the sources, because the compiler leaves no trace of a constant in the classes. */
class LevelsTest {
  private static final List<String> MODULES =
      List.of(
          "../../protocols",
          "../../persistence",
          "../client",
          "../langchain4j",
          "../peer",
          "../server",
          "../spring",
          "../spring/client",
          ".");

  private static final Pattern NUMBERED_LEVEL =
      Pattern.compile("\\bLEVEL_\\d+\\b|[lL]evel(\\(\\))? (<|<=|>|>=|==|!=) [2-9]");

  private static Map<String, String> sources() throws IOException {
    Map<String, String> sources = new LinkedHashMap<>();
    for (String module : MODULES) {
      try (Stream<Path> files = Files.walk(Path.of(module, "src/main/java"))) {
        for (Path file : files.filter(it -> it.toString().endsWith(".java")).toList()) {
          sources.merge(file.getFileName().toString(), Files.readString(file), String::concat);
        }
      }
    }
    return sources;
  }

  @Test
  void onlyBehaviourKnowsWhichLevelBringsWhat() throws IOException {
    List<String> found = new ArrayList<>();
    sources()
        .forEach((name, text) -> {
          if (NUMBERED_LEVEL.matcher(text).find()) {
            found.add(name);
          }
        });

    assertEquals(List.of("Behaviour.java", "Build.java"), found.stream().sorted().toList());
  }

  @Test
  void someCodeAsksForEachBehaviour() throws IOException {
    String all = String.join("\n", sources().values());

    assertEquals(
        List.of(),
        Stream.of(Behaviour.values()).filter(it -> !all.contains("Behaviour." + it)).toList());
  }
}
