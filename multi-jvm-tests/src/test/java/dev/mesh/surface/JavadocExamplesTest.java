package dev.mesh.surface;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.JavaClass;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.apiguardian.api.API;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compiles the example with which the Javadoc of each entry type opens. */
class JavadocExamplesTest {
  private static final List<String> ENTRY_TYPES =
      List.of(
          "Mesh",
          "client/RemoteMesh",
          "client/lock/RemoteLock",
          "client/worker/RemoteWorker",
          "decision/Decisions",
          "events/MeshEvents",
          "gossip/MeshGossip",
          "lock/Election",
          "lock/MeshLock",
          "lock/Session",
          "memory/Memory",
          "memory/TypedMemory",
          "persistence/replicated/ReplicatedReadJournal",
          "protocols/MeshException",
          "statemachine/Replicated",
          "task/DurableSteps",
          "task/Task",
          "task/Tasks",
          "task/schedule/Schedules",
          "testkit/MeshTest",
          "testkit/workflow/WorkflowKit");
  private static final List<String> MODULES =
      List.of("protocols", "persistence", "runtime/client", "runtime/peer", "multi-jvm-tests");
  private static final Pattern EXAMPLE =
      Pattern.compile(
          "^ \\* <pre>\\{@code$(.*?)^ \\* }</pre>$", Pattern.MULTILINE | Pattern.DOTALL);

  private static final String PROGRAM =
      """
      import static java.nio.charset.StandardCharsets.UTF_8;
      import static org.junit.jupiter.api.Assertions.*;
      import java.time.*;
      import java.util.concurrent.*;
      import org.apache.pekko.actor.typed.ActorSystem;
      import org.apache.pekko.persistence.query.*;
      %s
      abstract class Examples {
        ActorSystem<Void> system;
        Mesh mesh;
        MeshException failure;
        abstract static class Counter implements ReplicatedMachine {
          static Counter empty() { return null; }
        }
        %s
      }
      """;

  @Test
  void everyEntryTypeOpensWithAnExampleThatCompiles(@TempDir Path folder) throws IOException {
    String imports =
        ApiTypes.promised().stream()
            .filter(type -> ApiTypes.status(type) == API.Status.STABLE)
            .filter(JavaClass::isTopLevelClass)
            .map(type -> "import " + type.getName() + ";\n")
            .collect(joining());
    StringBuilder examples = new StringBuilder();
    for (String type : ENTRY_TYPES) {
      String example = exampleOf(type);
      String method = "void %s() throws Exception {%s}\n";
      boolean isClass = example.strip().startsWith("class ");
      examples.append(isClass ? example : method.formatted(type.replace('/', '_'), example));
    }
    Path source = folder.resolve("Examples.java");
    Files.writeString(source, PROGRAM.formatted(imports, examples));
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    int result =
        ToolProvider.getSystemJavaCompiler()
            .run(
                null,
                null,
                errors,
                "-proc:none",
                "-Xlint:deprecation",
                "-Werror",
                source.toString());
    assertEquals(0, result, () -> errors.toString(StandardCharsets.UTF_8));
  }

  private static String exampleOf(String type) throws IOException {
    Path source =
        MODULES.stream()
            .map(module -> Path.of("..", module, "src/main/java/dev/mesh", type + ".java"))
            .filter(Files::exists)
            .findFirst()
            .orElseThrow();
    Matcher example = EXAMPLE.matcher(Files.readString(source));
    assertTrue(example.find(), type + " has no example");
    return example.group(1).replaceAll("(?m)^ \\*", "");
  }
}
