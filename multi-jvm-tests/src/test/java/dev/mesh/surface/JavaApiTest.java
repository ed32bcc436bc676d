package dev.mesh.surface;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.JavaType;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import dev.mesh.protocols.MeshException;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Keeps the Java API small, whole and compatible with all releases. */
@Tag("lane2")
class JavaApiTest {
  private static final DescribedPredicate<JavaClass> STABLE =
      describe("are stable API", type -> ApiTypes.status(type) == API.Status.STABLE);

  @Test
  void keepsEveryPromisedSignature() throws IOException {
    SurfaceList.named("java")
        .verify(
            ApiTypes.promised().stream()
                .map(JavaClass::reflect)
                .flatMap(Signatures::of)
                .collect(toSet()));
  }

  @Test
  void noNewOverloadTakesCallsOfAReleasedMethod() throws IOException {
    Set<String> released = SurfaceList.named("java").released();
    assertFalse(released.isEmpty());
    List<String> clashes = new ArrayList<>();
    for (JavaClass it : ApiTypes.promised()) {
      Class<?> type = it.reflect();
      clashes.addAll(Overloads.clashesIn(type, code -> Signatures.isListed(released, type, code)));
    }
    assertEquals("", String.join("\n", clashes), "give each of these new overloads another name");
  }

  @Test
  void everyPackageSaysWhetherItIsApi() {
    assertEquals(
        Set.of(),
        ApiTypes.ALL.stream()
            .filter(type -> ApiTypes.packageStatus(type).isEmpty())
            .map(JavaClass::getPackageName)
            .collect(toSet()),
        "annotate the package-info of these packages with @API");
  }

  @Test
  void signaturesShowNoInternalType() {
    ArchCondition<JavaClass> showNoInternalType =
        new ArchCondition<>("show only stable types, except in deprecated or internal members") {
          @Override
          public void check(JavaClass type, ConditionEvents events) {
            shownBy(type)
                .filter(it -> it.getPackageName().startsWith("dev.mesh") && !STABLE.test(it))
                .map(it -> type.getName() + " shows " + it.getName())
                .forEach(text -> events.add(SimpleConditionEvent.violated(type, text)));
          }
        };
    classes().that(STABLE).should(showNoInternalType).check(ApiTypes.ALL);
  }

  private static Stream<JavaClass> shownBy(JavaClass type) {
    Stream<JavaType> supertypes =
        Stream.concat(type.getSuperclass().stream(), type.getInterfaces().stream());
    return Stream.concat(
        supertypes
            .flatMap(it -> it.getAllInvolvedRawTypes().stream())
            .filter(it -> !it.isAnnotatedWith(Deprecated.class)),
        type.getMembers().stream()
            .filter(JavaApiTest::isOffered)
            .flatMap(member -> member.getAllInvolvedRawTypes().stream()));
  }

  private static boolean isOffered(JavaMember member) {
    return (member.getModifiers().contains(JavaModifier.PUBLIC)
            || member.getModifiers().contains(JavaModifier.PROTECTED))
        && !member.isAnnotatedWith(Deprecated.class)
        && member
            .tryGetAnnotationOfType(API.class)
            .map(api -> api.status() != API.Status.INTERNAL)
            .orElse(true);
  }

  @Test
  void exceptionsHaveOneBaseType() {
    classes()
        .that(STABLE)
        .and()
        .areAssignableTo(Throwable.class)
        .should()
        .beAssignableTo(MeshException.class)
        .check(ApiTypes.ALL);
  }

  @Test
  void theJavadocHasTheStableTypesAndNoOthers() throws IOException {
    String pom = Files.readString(Path.of("..", "pom.xml"));
    List<String> wrong =
        ApiTypes.ALL.stream()
            .filter(type -> type.isTopLevelClass())
            .filter(type -> type.getModifiers().contains(JavaModifier.PUBLIC))
            .filter(type ->
                STABLE.test(type)
                    != (isNamed(pom, "sourceFileInclude", type)
                        && !isNamed(pom, "sourceFileExclude", type)))
            .map(JavaClass::getName)
            .toList();
    assertEquals(List.of(), wrong, "mend the source files of the Javadoc in the parent POM");
  }

  private static boolean isNamed(String pom, String element, JavaClass type) {
    Path source = Path.of(type.getName().replace('.', '/') + ".java");
    return Pattern.compile("<" + element + ">([^<]+)<")
        .matcher(pom)
        .results()
        .anyMatch(
            it -> FileSystems.getDefault().getPathMatcher("glob:" + it.group(1)).matches(source));
  }
}
