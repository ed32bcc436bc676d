package dev.mesh.surface;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each case is the body of a class. {@code @Deprecated} marks the overload that is new. */
class OverloadsTest {
  private static final List<String> CLASHES =
      List.of(
          "f(Object a); +f(String a);",
          "f(String a); +f(Integer a);", // null
          "f(Runnable a); +f(Supplier<String> a);", // a lambda
          "f(List<String> a); +f(Collection<Integer> a);",
          "f(String a); +f(T a);",
          "f(T a); +f(String a);",
          "f(long a); +f(int a);",
          "f(int a); +f(char a);",
          "f(Integer a); +f(long a);",
          "f(int a); +f(Object a);", // an Integer
          "f(Object a); +f(int a);",
          "f(String... a); +f(String a);",
          "f(String... a); +f();",
          "f(String... a); +f(String a, String... b);",
          "f(int... a); +f(String... a);", // no argument
          "f(String a); +f(String... a);", // null
          "f(String a, Object b); +f(Object a, String b);",
          "+equals(String a);");

  private static final List<String> HARMLESS =
      List.of(
          "f(String a); +g(Integer a);",
          "f(String a); +f(String a, int b);",
          "f(String a); +f(Object a);",
          "f(String a); +f(int a);",
          "f(int a); +f(long a);",
          "f(int a); +f(boolean a);",
          "f(int a); +f(int... a);",
          "f(); +f(String... a);",
          "f(List<String> a); +f(Collection<String> a);",
          "f(String a, int b); +f(Integer a, boolean b);");

  @TempDir private Path folder;

  @Test
  void findsEachOverloadThatTakesCalls() throws Exception {
    List<String> cases = CLASHES.stream().map(OverloadsTest::methods).toList();
    assertEquals(cases, clashing(cases));
  }

  @Test
  void acceptsOverloadsThatLeaveAllCallsAlone() throws Exception {
    assertEquals(List.of(), clashing(HARMLESS.stream().map(OverloadsTest::methods).toList()));
  }

  @Test
  void looksAtConstructorsAndInheritedMethods() throws Exception {
    List<String> cases =
        List.of(
            "public C(long a) {} @Deprecated public C(int a) {}",
            "@Deprecated public void old(String a) {}",
            "public void added(Object a) {}");
    assertEquals(cases, clashing(cases));
  }

  private static String methods(String shortForm) {
    return shortForm
        .replaceAll("(\\w+\\([^)]*\\));", "public void $1 {}")
        .replace("+", "@Deprecated ");
  }

  /** Compiles the cases, and returns those with a clash. */
  private List<String> clashing(List<String> cases) throws IOException, ClassNotFoundException {
    StringBuilder source =
        new StringBuilder(
            """
            import java.util.*;
            import java.util.function.*;
            class Parents {
              public static class Base { public void old(Object a) {} }
              public interface Mixin { @Deprecated default void added(String a) {} }
            }
            """);
    for (int i = 0; i < cases.size(); i++) {
      String type =
          "class Case%d extends Parents { static class C<T> extends Base implements Mixin {%s} }";
      source.append(type.formatted(i, cases.get(i)));
    }
    Path file = Files.writeString(folder.resolve("Cases.java"), source);
    assertEquals(
        0,
        ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", file.toString()));
    List<String> found = new ArrayList<>();
    try (URLClassLoader loader = new URLClassLoader(new URL[] {folder.toUri().toURL()})) {
      for (int i = 0; i < cases.size(); i++) {
        Class<?> type = loader.loadClass("Case" + i + "$C");
        if (!Overloads.clashesIn(type, it -> !it.isAnnotationPresent(Deprecated.class)).isEmpty()) {
          found.add(cases.get(i));
        }
      }
    }
    return found;
  }
}
