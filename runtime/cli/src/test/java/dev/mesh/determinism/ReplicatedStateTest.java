package dev.mesh.determinism;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.determinism.Reach.Method;
import dev.mesh.persistence.machine.MachinePart;
import dev.mesh.persistence.machine.StateMachine;
import dev.mesh.protocols.pbft.ClientTable;
import dev.mesh.protocols.pbft.OrderedService;
import dev.mesh.statemachine.ReplicatedMachine;
import java.io.IOException;
import java.net.JarURLConnection;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.tree.ClassNode;

/**
 * Checks that no code that computes replicated state depends on its JVM: not on the locale, the
 * zone, the charset, the line separator, the order of a hash table, or an object's identity.
 */
@Tag("lane2")
class ReplicatedStateTest {
  private static final List<Class<?>> MACHINES =
      List.of(
          StateMachine.class,
          MachinePart.class,
          ReplicatedMachine.class,
          OrderedService.class,
          ClientTable.Machine.class);

  /**
   * The prefixes of classes that no machine calls, but whose results peers share all the same: the
   * values of a swarm, and what the replicas of pBFT sign and compare.
   */
  private static final List<String> SHARED_VALUES =
      List.of(
          "dev/mesh/protocols/swarm/",
          "dev/mesh/protocols/pbft/message/",
          "dev/mesh/protocols/pbft/ChunkedState");

  /** A class deep inside each sort of machine. It shows that the search has got there. */
  private static final List<String> LANDMARKS =
      List.of(
          "/Outcomes",
          "/Release02Rules",
          "/DirectoryRules",
          "/LockTable",
          "/DecisionTable",
          "/ByzantineDecisionTable",
          "/MemoryKeys",
          "/ActorStates",
          "/ScheduleTable");

  @Test
  void noStateMachineReachesWhatDependsOnItsJvm() throws Exception {
    Reach reach = new Reach(productClasses(), ReplicatedStateTest::computesState);

    List<String> reached = reach.methods().stream().map(it -> it.owner().name).distinct().toList();
    Stream.concat(SHARED_VALUES.stream(), LANDMARKS.stream())
        .forEach(name ->
            assertTrue(
                reached.stream().anyMatch(it -> it.contains(name)),
                "the search has not reached " + name));
    assertEquals(
        "",
        reach.methods().stream()
            .flatMap(it -> Bans.brokenBy(it).stream())
            .map(it -> it + "\n    in " + reach.pathTo(it.method()) + "\n")
            .sorted()
            .collect(Collectors.joining()));
  }

  private static boolean computesState(Method method) {
    Class<?> owner = Reach.load(method.owner().name);
    return MACHINES.stream().anyMatch(it -> it.isAssignableFrom(owner))
        || (EventSourcedBehavior.class.isAssignableFrom(owner)
            && List.of("emptyState", "eventHandler").contains(method.code().name))
        || (method.owner().name.startsWith("dev/mesh/protocols/tasks/")
            && method.code().name.equals("readFrom")) // derived forms call these
        || SHARED_VALUES.stream().anyMatch(method.owner().name::startsWith);
  }

  private static List<ClassNode> productClasses() throws IOException, URISyntaxException {
    List<ClassNode> classes = new ArrayList<>();
    for (URL url : Collections.list(Reach.class.getClassLoader().getResources("dev/mesh"))) {
      if (url.getPath().contains("/test-classes/") || url.getPath().contains("-tests.jar")) {
        continue;
      }
      if (url.openConnection() instanceof JarURLConnection it) {
        try (FileSystem jar = FileSystems.newFileSystem(Path.of(it.getJarFileURL().toURI()))) {
          classes.addAll(classesIn(jar.getPath("dev/mesh")));
        }
      } else {
        classes.addAll(classesIn(Path.of(url.toURI())));
      }
    }
    return classes;
  }

  private static List<ClassNode> classesIn(Path folder) throws IOException {
    List<ClassNode> classes = new ArrayList<>();
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.filter(it -> it.toString().endsWith(".class")).toList()) {
        classes.add(Reach.nodeOf(new ClassReader(Files.readAllBytes(file))));
      }
    }
    return classes;
  }
}
