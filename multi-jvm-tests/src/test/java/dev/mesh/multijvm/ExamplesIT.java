package dev.mesh.multijvm;

import static dev.mesh.multijvm.support.Programs.assertHas;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mesh.multijvm.support.Programs;
import dev.mesh.testkit.ChildJvm;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the programs in {@code runtime/examples}. {@link OutsideWorkersIT} runs the workers among
 * them.
 */
@Tag("lane2")
class ExamplesIT {
  private static final Path EXAMPLES = Path.of("..", "runtime", "examples");

  @Test
  void aPekkoApplicationUsesALockATaskAndTheJournal(@TempDir Path folder) throws Exception {
    Predicate<String> withoutTestkit = jar -> !jar.contains("pekko-multi-node");
    assertHas("3 items are in stock", java("Stock.java", withoutTestkit, folder.toString()));
    assertHas("6 items are in stock", java("Stock.java", withoutTestkit, folder.toString()));
  }

  @Test
  @Tag("long")
  void aProjectionContinuesFromItsOffsetInTheMesh(@TempDir Path folder) throws Exception {
    Predicate<String> withoutTestkit = jar -> !jar.contains("pekko-multi-node");
    assertHas("3 items are sold", java("Sales.java", withoutTestkit, folder.toString()));
    assertHas("6 items are sold", java("Sales.java", withoutTestkit, folder.toString()));
  }

  @Test
  void theManualShowsTheProjectionAsItIs() throws Exception {
    String page =
        Files.readString(EXAMPLES.resolveSibling("docs").resolve("coordination/persistence.md"));
    int start = page.indexOf("record Total(");
    String shown = page.substring(start, page.indexOf("```", start));
    assertHas(
        shown.replaceAll("\\s+", " "),
        Files.readString(EXAMPLES.resolve("Sales.java")).replaceAll("\\s+", " "));
  }

  @Test
  void theManualShowsTheSpringShopAsItIs() throws Exception {
    Path shop = EXAMPLES.resolveSibling("spring/example/src/main/java/shop");
    String sources =
        Files.readString(shop.resolve("Orders.java"))
            + Files.readString(shop.resolve("OrderRoutes.java"));
    String page = Files.readString(EXAMPLES.resolveSibling("docs/languages/spring.md"));
    String section =
        page.substring(page.indexOf("## Handlers and schedules"), page.indexOf("## Transactions"));
    Pattern.compile("(?s)```java\n(.*?)```")
        .matcher(section)
        .results()
        .flatMap(block -> Stream.of(block.group(1).split("\n\n", -1)))
        .forEach(member -> assertHas(member.replaceAll("(?m)^(?=.)", "  "), sources));
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void aClientWithoutPekkoAndTwoAgentsUseAPeer(MeshCluster cluster) throws Exception {
    Predicate<String> clientAndJackson =
        Pattern.compile("mesh-(client|protocols)|(client|protocols)/target|jackson/core")
            .asPredicate();
    assertHas("2cf24dba5fb0a30e", java("Remote.java", clientAndJackson, cluster.urls()));
    assumeTrue(Programs.find("python3").isPresent(), "python3 is not installed");
    assertEquals(
        "bob works on: Name a prime\nann can claim it, too: False\nann gets the result: 7\n",
        Programs.run("python3", EXAMPLES.resolve("agents.py").toString(), cluster.urls()));
  }

  private static String java(String source, Predicate<String> isOnClassPath, String argument)
      throws Exception {
    String classPath =
        Stream.of(ChildJvm.testClassPath().split(File.pathSeparator))
            .filter(isOnClassPath)
            .collect(Collectors.joining(File.pathSeparator));
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    return Programs.run(
        java,
        "-XX:TieredStopAtLevel=1",
        "-cp",
        classPath,
        EXAMPLES.resolve(source).toString(),
        argument);
  }
}
