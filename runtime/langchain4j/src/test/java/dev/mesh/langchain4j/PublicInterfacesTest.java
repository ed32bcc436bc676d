package dev.mesh.langchain4j;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.properties.HasAnnotations;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import dev.langchain4j.service.AiServices;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Holds the adapter of exact runs to the public interfaces of LangChain4j. */
@Tag("lane2")
class PublicInterfacesTest {
  @Test
  void usesNothingInternal() {
    JavaClasses adapter =
        new ClassFileImporter()
            .withImportOption(it -> !it.contains("/release05/") && !it.contains("/test-classes/"))
            .importPackages("dev.mesh.langchain4j");
    List<String> uses = new ArrayList<>();
    for (JavaClass type : adapter) {
      type.getDirectDependenciesFromSelf().stream()
          .filter(it -> isForbidden(it.getTargetClass()))
          .forEach(it -> uses.add(it.getDescription()));
      type.getAccessesFromSelf().stream()
          .filter(it ->
              it.getName().equals("getStackTrace")
                  || it.getTarget()
                      .resolveMember()
                      .filter(PublicInterfacesTest::isMarked)
                      .isPresent())
          .forEach(it -> uses.add(it.getDescription()));
    }

    assertTrue(adapter.contain(ExactBuilder.class));
    assertEquals(List.of(), uses);
  }

  private static boolean isForbidden(JavaClass type) {
    return isMarked(type)
        || type.getName().matches(".*\\.internal\\..*|java.lang.(reflect.Field|StackWalker)");
  }

  private static boolean isMarked(HasAnnotations<?> element) {
    return element.isAnnotatedWith("dev.langchain4j.Internal");
  }

  /**
   * A setting of a later release fails this test, until someone has said whether it needs a step.
   */
  @Test
  void theBuilderInheritsOnlyShorthands() {
    assertEquals(
        List.of("maxSequentialToolsInvocations", "systemMessage", "tools", "userMessage"),
        Stream.of(ExactBuilder.class.getMethods())
            .filter(it ->
                it.getDeclaringClass() == AiServices.class && !Modifier.isStatic(it.getModifiers()))
            .map(Method::getName)
            .sorted()
            .toList());
  }
}
