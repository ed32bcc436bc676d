package dev.mesh.surface;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Refuses an example whose kind is neither a workflow nor a job, so that all teach one way. */
class ExampleKindsTest {
  private static final Path PROJECT = Path.of("..");

  /** The files whose subject is another way. */
  private static final Set<String> EXCEPTIONS =
      Set.of("runtime/client/src/main/java/dev/mesh/client/worker/RemoteWorker.java");

  private static final Pattern OTHER_WAY =
      Pattern.compile(
          """
          \\bKind\\.(<.*>)?of\\( | \\.exact\\(\\)                     # Java
          | MeshHandler\\((?![^)]*\\b(workflow|job)\\s*=\\s*true)     # Spring
          | \\bKind(\\[.*])?\\( | \\bexact\\s*=\\s*True               # Python
          | (?<![.\\w])(mesh\\.)?kind(<.*>)?\\( | \\bexact:\\s*true   # TypeScript
          | \\.handle(<.*>)?\\(\\s*(kind=)?["'`]                      # an untyped handler
          """,
          Pattern.COMMENTS);
  private static final Pattern JAVADOC_EXAMPLE = Pattern.compile("(?s)<pre>.*?</pre>");
  private static final Pattern SOURCE = Pattern.compile("\\.(java|py|ts|mjs)$");
  private static final Set<String> LANGUAGES = Set.of("java", "python", "ts", "js");

  @Test
  void theManualAndTheReadmeShowOnlyWorkflowsAndJobs() throws IOException {
    List<String> pages = new ArrayList<>(List.of("README.md"));
    CodeBlock.pages().stream()
        .filter(it -> !it.startsWith("releases/") && !it.startsWith("internals/"))
        .forEach(it -> pages.add("runtime/docs/" + it));
    assertOneWay(
        pages,
        text ->
            CodeBlock.allIn(text).stream()
                .filter(it -> LANGUAGES.contains(it.language()))
                .map(CodeBlock::code));
  }

  @ParameterizedTest
  @ValueSource(strings = {"client", "peer", "testkit", "spring", "langchain4j"})
  void theJavadocShowsOnlyWorkflowsAndJobs(String module) throws IOException {
    assertOneWay(
        sourcesIn("runtime/%s/src/main/java".formatted(module)),
        text -> JAVADOC_EXAMPLE.matcher(text).results().map(MatchResult::group));
  }

  @ParameterizedTest
  @ValueSource(strings = {"cli/src/main/resources/mesh-new", "examples", "spring/example/src/main"})
  void theProgramsHaveOnlyWorkflowsAndJobs(String folder) throws IOException {
    assertOneWay(sourcesIn("runtime/" + folder), Stream::of);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Kind.of(\"a\", Void.class, Void.class)",
        "mesh.tasks().handle(\n  \"a\", handler)",
        "@MeshHandler(\"a\")",
        "@MeshHandler(value = \"a\", exact = true)",
        "mesh.Kind(\"a\", str, str)",
        "@worker.handle(\"a\")",
        "const a = kind<Map<string, A>, B>(\"a\");"
      })
  void findsEachSpellingOfAnotherWay(String code) {
    assertEquals(1, OTHER_WAY.matcher(code).results().count());
  }

  /** Finds the examples in the text of a file. */
  private interface Examples {
    Stream<String> in(String text);
  }

  private static void assertOneWay(List<String> files, Examples examples) throws IOException {
    List<String> findings = new ArrayList<>();
    for (String file : files) {
      if (!EXCEPTIONS.contains(file)) {
        examples
            .in(Files.readString(PROJECT.resolve(file)))
            .flatMap(code -> OTHER_WAY.matcher(code).results())
            .forEach(it -> findings.add(file + " has " + it.group()));
      }
    }
    assertEquals(List.of(), findings, "declare these kinds as workflows or jobs");
  }

  private static List<String> sourcesIn(String folder) throws IOException {
    try (Stream<Path> files = Files.walk(PROJECT.resolve(folder))) {
      return files
          .map(it -> PROJECT.relativize(it).toString())
          .filter(SOURCE.asPredicate())
          .toList();
    }
  }
}
