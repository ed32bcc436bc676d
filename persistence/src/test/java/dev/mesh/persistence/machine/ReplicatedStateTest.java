package dev.mesh.persistence.machine;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaMethodCall;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.util.Locale;
import java.util.Set;

/**
 * Keeps wording and the JVM's locale out of the code that computes replicated state. Only
 * exceptions may format text.
 */
@AnalyzeClasses(
    packages = {
      "dev.mesh.persistence.machine.journal",
      "dev.mesh.persistence.machine.memory",
      "dev.mesh.persistence.machine.tasks"
    },
    importOptions = ImportOption.DoNotIncludeTests.class)
class ReplicatedStateTest {
  private static final Set<String> LOCALIZED =
      Set.of("formatted", "format", "toLowerCase", "toUpperCase");

  @ArchTest
  static final ArchRule formatsNoText =
      noClasses()
          .should()
          .callMethodWhere(
              describe("formats text for no exception", ReplicatedStateTest::formatsState));

  @ArchTest
  static final ArchRule usesNoLocale =
      noClasses()
          .should()
          .dependOnClassesThat(
              resideInAnyPackage("java.text..", "java.time.format..")
                  .or(equivalentTo(Locale.class)));

  private static boolean formatsState(JavaMethodCall call) {
    return call.getTargetOwner().isEquivalentTo(String.class)
        && LOCALIZED.contains(call.getName())
        && call.getOrigin().getConstructorCallsFromSelf().stream()
            .noneMatch(it -> it.getTargetOwner().isAssignableTo(Throwable.class));
  }
}
