package dev.mesh.limits;

import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.mesh.limits.Cases.Case;
import dev.mesh.limits.Cases.HeldBy;
import dev.mesh.limits.Cases.Tried;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tries the bounds of tasks, handlers and workers at a real peer, with the numbers that {@code
 * limits.md} gives. Work at a bound must end, and be the same after a restart. Work beyond a bound
 * must meet what the manual says. {@link Cases} has the table.
 *
 * <p>{@code -Dmesh.limits.row=REGEX} tries only the rows whose first cell has a match.
 */
@Tag("lane2")
class DocumentedLimitsTest {
  private static final List<String> MODULES =
      List.of(
          "multi-jvm-tests",
          "protocols",
          "runtime/client",
          "runtime/testkit",
          "runtime/peer",
          "runtime/cli");

  private final List<Row> rows = Row.readAll();

  @Test
  void eachRowHasACaseAndEachCaseARow() {
    Set<String> documented = rows.stream().map(Row::what).collect(toSet());
    Set<String> covered = Cases.ALL.stream().map(Case::what).collect(toSet());

    assertEquals(List.of(), missing(documented, covered), "add these rows to Cases");
    assertEquals(List.of(), missing(covered, documented), "limits.md lacks these rows of Cases");
  }

  private static List<String> missing(Set<String> wanted, Set<String> present) {
    return wanted.stream().filter(it -> !present.contains(it)).toList();
  }

  @Test
  void theTestsThatHoldOtherRowsExist() throws IOException {
    List<Path> sources = new ArrayList<>();
    for (String module : MODULES) {
      try (Stream<Path> files = Files.walk(Row.PROJECT.resolve(module + "/src/test/java"))) {
        files.forEach(sources::add);
      }
    }
    Stream<String> tests = casesOf(HeldBy.class).map(HeldBy::test);

    assertEquals(List.of(), tests.filter(it -> !exists(it, sources)).toList());
  }

  private static boolean exists(String test, List<Path> sources) {
    String[] parts = test.split("#", 2);
    return sources.stream()
        .filter(it -> it.endsWith(parts[0] + ".java"))
        .anyMatch(it -> Row.read(it).contains("void %s(".formatted(parts[1])));
  }

  @TestFactory
  Stream<DynamicTest> cheapBoundsHold(@TempDir Path folder) {
    return trials(folder, false);
  }

  @Tag("long")
  @TestFactory
  Stream<DynamicTest> heavyBoundsHold(@TempDir Path folder) {
    return trials(folder, true);
  }

  /**
   * Returns the trials, one restart, and then the checks that each trial has left for that time.
   */
  private Stream<DynamicTest> trials(Path folder, boolean isHeavy) {
    TrialPeer peer = new TrialPeer(folder);
    List<DynamicTest> before = new ArrayList<>();
    List<DynamicTest> after = new ArrayList<>(List.of(dynamicTest("restart", peer::restart)));
    Pattern wanted = Pattern.compile(System.getProperty("mesh.limits.row", ""));
    for (Tried it : casesOf(Tried.class).toList()) {
      if (it.isHeavy() == isHeavy && wanted.matcher(it.what()).find()) {
        List<Executable> checks = new ArrayList<>();
        before.add(dynamicTest(it.what(), () -> run(it, peer, checks)));
        after.add(dynamicTest(it.what() + ", after the restart", () -> check(checks, peer)));
      }
    }
    return Stream.concat(before.stream(), after.stream()).onClose(peer::close);
  }

  private void run(Tried it, TrialPeer peer, List<Executable> laterChecks) throws Exception {
    Row row = rows.stream().filter(any -> any.what().equals(it.what())).findAny().orElseThrow();
    peer.checkLedger();
    try {
      it.trial().run(peer, row);
    } finally {
      laterChecks.addAll(peer.takeLaterChecks());
    }
  }

  private static void check(List<Executable> checks, TrialPeer peer) {
    peer.checkLedger();
    assertAll(checks);
    peer.takeLaterChecks(); // there is no second restart
  }

  private static <T extends Case> Stream<T> casesOf(Class<T> type) {
    return Cases.ALL.stream().filter(type::isInstance).map(type::cast);
  }
}
