package dev.mesh.protocols.tasks;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaMethod;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskStore;
import dev.mesh.protocols.tasks.table.TaskTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Holds the order of the floors that the module's README shows. */
@AnalyzeClasses(packages = FloorsTest.TASKS, importOptions = ImportOption.DoNotIncludeTests.class)
class FloorsTest {
  static final String TASKS = "dev.mesh.protocols.tasks";

  private static final Pattern FLOOR = Pattern.compile("(?m)^\\| \\d+ \\| `(\\w+)` \\|");

  /** Returns the floors from the ground up. The README has the top one first. */
  private static List<String> floors() throws IOException {
    Deque<String> floors = new ArrayDeque<>();
    FLOOR
        .matcher(Files.readString(Path.of("README.md")))
        .results()
        .forEach(it -> floors.addFirst(TASKS + "." + it.group(1)));
    return List.copyOf(floors);
  }

  @ArchTest
  static void eachPackageIsAFloor(JavaClasses classes) throws IOException {
    List<String> packages =
        classes.stream()
            .filter(it -> !it.getName().equals(TASKS + ".package-info"))
            .map(JavaClass::getPackageName)
            .distinct()
            .sorted()
            .toList();

    assertEquals(packages, floors().stream().sorted().toList());
  }

  @ArchTest
  static void aFloorUsesOnlyLowerOnes(JavaClasses classes) throws IOException {
    List<String> floors = floors();
    Stream<Dependency> upward =
        classes.stream()
            .flatMap(it -> it.getDirectDependenciesFromSelf().stream())
            .filter(it ->
                floors.indexOf(it.getTargetClass().getPackageName())
                    > floors.indexOf(it.getOriginClass().getPackageName()));

    assertEquals(List.of(), upward.map(Dependency::getDescription).toList());
  }

  /** Callers and workers run at every peer, and know a ledger only by its messages. */
  @ArchTest
  static final ArchRule callersAndWorkersReadNoRows =
      noClasses()
          .that()
          .resideInAnyPackage("..caller", "..worker", "..messages")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("..rows");

  /** The floors make the rules public, but the leader must go through the log. */
  @ArchTest
  static void theLeaderCallsNothingThatChangesTheState(JavaClasses classes) {
    Deque<JavaCodeUnit> next = new ArrayDeque<>();
    next.addAll(methods(classes, BufferedRows.class, "put", "add", "delete"));
    next.addAll(methods(classes, TaskTable.class, "add", "replace", "remove"));
    next.addAll(
        methods(classes, TaskStore.class, "accept", "replace", "replaceKept", "removeFailed"));
    next.addAll(methods(classes, CurrentEntry.class, "begin", "restore", "raiseLevel", "charge"));
    Set<JavaCodeUnit> writers = new HashSet<>();
    while (!next.isEmpty()) {
      JavaCodeUnit writer = next.remove();
      if (writers.add(writer)) {
        writer.getAccessesToSelf().stream().map(JavaAccess::getOrigin).forEach(next::add);
      }
    }

    assertTrue(writers.containsAll(methods(classes, LedgerState.class, "apply")));
    assertEquals(
        List.of(),
        writers.stream()
            .filter(it ->
                it.getOwner()
                    .getPackageName()
                    .matches(".*\\.(desk|calls|dispatch|bids|books|heads)"))
            .map(JavaCodeUnit::getFullName)
            .sorted()
            .toList());
  }

  private static List<JavaMethod> methods(JavaClasses classes, Class<?> owner, String... names) {
    List<JavaMethod> found =
        classes.get(owner).getMethods().stream()
            .filter(it -> List.of(names).contains(it.getName()))
            .toList();
    assertEquals(names.length, found.stream().map(JavaMethod::getName).distinct().count());
    return found;
  }
}
