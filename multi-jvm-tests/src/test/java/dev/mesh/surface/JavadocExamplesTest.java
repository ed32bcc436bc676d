package dev.mesh.surface;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compiles the example with which the Javadoc of each entry type opens. */
@Tag("lane2")
class JavadocExamplesTest {
  private static final List<String> ENTRY_TYPES =
      List.of(
          "Mesh",
          "client/RemoteMesh",
          "client/lock/RemoteLock",
          "client/worker/RemoteWorker",
          "client/worker/RemoteWorkflows",
          "decision/Decisions",
          "events/MeshEvents",
          "gossip/MeshGossip",
          "lock/Election",
          "lock/MeshLock",
          "lock/Session",
          "memory/Memory",
          "memory/TypedMemory",
          "pekko/MeshActor",
          "persistence/replicated/ReplicatedReadJournal",
          "protocols/MeshException",
          "statemachine/Replicated",
          "task/DurableSteps",
          "task/Task",
          "task/Tasks",
          "task/schedule/Schedules",
          "task/steps/Step",
          "task/steps/Vote",
          "testkit/MeshNodeSpec",
          "testkit/MeshTest",
          "testkit/workflow/WorkflowKit",
          "workflow/Job",
          "workflow/Kind",
          "workflow/Listener",
          "workflow/Request",
          "workflow/Steps",
          "workflow/StepsWithId",
          "workflow/TaskOutbox",
          "workflow/TaskStream",
          "workflow/Workflows");
  private static final List<String> MODULES =
      List.of(
          "protocols",
          "persistence",
          "runtime/client",
          "runtime/testkit",
          "runtime/peer",
          "multi-jvm-tests");
  private static final Pattern EXAMPLE =
      Pattern.compile(
          "^ \\* <pre>\\{@code$(.*?)^ \\* }</pre>$", Pattern.MULTILINE | Pattern.DOTALL);

  @Test
  void everyEntryTypeOpensWithAnExampleThatCompiles(@TempDir Path folder) throws IOException {
    List<String> examples = new ArrayList<>();
    for (String type : ENTRY_TYPES) {
      examples.add(exampleOf(type));
    }
    Snippets.assertCompile(examples, folder);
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
