package dev.mesh.surface;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SignaturesTest {
  interface Released {
    List<String> find(int limit);
  }

  interface WithDefaultMethod {
    List<String> find(int limit);

    default void clear() {}
  }

  interface WithAbstractMethod {
    List<String> find(int limit);

    void clear();
  }

  interface WithOtherElements {
    List<Integer> find(int limit);
  }

  interface WithWiderParameter {
    List<String> find(long limit);
  }

  interface WithCheckedException {
    List<String> find(int limit) throws IOException;
  }

  record Point(int x) {}

  record LongerPoint(int x, int y) {
    LongerPoint(int x) {
      this(x, 0);
    }
  }

  /** A point. Later releases may add components. */
  record GrowingPoint(int x) {}

  @Test
  void aNewComponentLosesALineAlthoughTheOldConstructorStays() {
    assertEquals(List.of("| has exactly the components (x)"), lost(Point.class, LongerPoint.class));
  }

  @Test
  void aRecordMayGrowOnlyIfItHasAnnouncedThatFromTheStart() {
    assertEquals(List.of(), lost(GrowingPoint.class, LongerPoint.class));
    assertEquals(1, lost(Point.class, GrowingPoint.class).size());
  }

  @Test
  void aCompatibleChangeKeepsAllLines() {
    assertEquals(0, lostLines(WithDefaultMethod.class));
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        WithAbstractMethod.class,
        WithOtherElements.class,
        WithWiderParameter.class,
        WithCheckedException.class
      })
  void aBreakingChangeLosesALine(Class<?> changed) {
    assertEquals(1, lostLines(changed));
  }

  private static long lostLines(Class<?> changed) {
    return lost(Released.class, changed).size();
  }

  private static List<String> lost(Class<?> released, Class<?> changed) {
    return details(released).stream().filter(it -> !details(changed).contains(it)).toList();
  }

  private static Set<String> details(Class<?> type) {
    return Signatures.of(type).map(it -> it.substring(it.indexOf('|'))).collect(Collectors.toSet());
  }
}
