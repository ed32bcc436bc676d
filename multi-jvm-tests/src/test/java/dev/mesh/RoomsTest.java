package dev.mesh;

import static com.tngtech.archunit.core.domain.JavaAccess.Predicates.target;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.mesh.task.replay.ending.Endings;
import dev.mesh.task.replay.flow.CancelRules;
import java.util.Arrays;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Holds the order of the packages in the Java library and its adapter, as their READMEs show it.
 */
@Tag("lane2")
class RoomsTest {
  private static JavaClasses all;

  @BeforeAll
  static void readClasses() {
    all =
        new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .withImportOption(it -> !it.contains("-tests.jar"))
            .importPackages("dev.mesh");
  }

  @AfterAll
  static void freeClasses() {
    all = null;
  }

  @Test
  void theEnginesRoomsUseOnlyThoseBelow() {
    checkOrder("dev.mesh.task.replay", ".host", ".history", ".flow", ".calls", ".ending", "");
  }

  @Test
  void thePackagesOfJsonUseOnlyThoseBelow() {
    checkOrder("dev.mesh.json", ".modules", "", ".roundtrip", ".merge");
  }

  @Test
  void theAdaptersPackagesUseOnlyThoseBelow() {
    checkOrder("dev.mesh.langchain4j", ".provider", ".release05.calls", ".release05", "");
  }

  @Test
  void onlyThreeClassesPlugInTheGuesses() {
    assertEquals(Set.of("RunParts", "MemoryUpdates"), usersOf("dev.mesh.release05"));
    assertEquals(Set.of("DurableAgents"), usersOf("dev.mesh.langchain4j.release05"));
  }

  @Test
  void theExactEndingAsksForNoMode() {
    String path =
        "dev.mesh.task.replay.(ending.*|flow.(Border|Cancellation|ExactCancels|Listeners|Outcomes|Scopes?|Settling|Undos)(\\$.*)?)";
    noClasses()
        .that()
        .haveNameMatching(path)
        .should()
        .dependOnClassesThat()
        .haveSimpleName("RunMode")
        .orShould()
        .accessTargetWhere(target(nameMatching("isExact|hasExactKind|mode")))
        .check(all);
    // The report reads the kind's retries from the rules.
    noClasses()
        .that()
        .haveNameMatching(path)
        .and()
        .doNotHaveSimpleName("RunReport")
        .should()
        .dependOnClassesThat()
        .haveSimpleName("HandlerRules")
        .check(all);
  }

  @Test
  void allOtherEndingsAreFrozen() {
    classes()
        .that()
        .implement(Endings.class)
        .or()
        .implement(CancelRules.class)
        .should()
        .haveSimpleNameStartingWith("Exact")
        .orShould()
        .resideInAPackage("dev.mesh.release05")
        .check(all);
  }

  /** Checks all packages below a root, which are given from the bottom up. */
  private static void checkOrder(String root, String... suffixes) {
    String[] rooms = Stream.of(suffixes).map(root::concat).toArray(String[]::new);
    classes().that().resideInAPackage(root + "..").should().resideInAnyPackage(rooms).check(all);
    for (int i = 1; i < rooms.length; i++) {
      noClasses()
          .that()
          .resideInAnyPackage(Arrays.copyOf(rooms, i))
          .should()
          .dependOnClassesThat()
          .resideInAPackage(rooms[i])
          .check(all);
    }
  }

  private static Set<String> usersOf(String frozen) {
    return all.getPackage(frozen).getClassDependenciesToThisPackage().stream()
        .map(it -> it.getOriginClass().getSimpleName())
        .collect(Collectors.toSet());
  }
}
