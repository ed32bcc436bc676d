package dev.mesh.protocols.tasks.caller;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RetryOrderTest {
  @Test
  void putsPredecessorsAndChildrenFirst() {
    Map<String, List<String>> failed =
        Map.of(
            "archive",
            List.of("build", "completed"),
            "build",
            List.of("fetch"),
            "fetch",
            List.of(),
            "fetch:1",
            List.of());
    assertEquals(
        List.of("fetch:1", "fetch", "build", "archive"), RetryOrder.of(new TreeMap<>(failed)));
  }

  @Test
  void putsANamedChildBeforeItsParent() {
    Map<String, List<String>> failed = Map.of("order", List.of(), "order:mail", List.of());
    assertEquals(List.of("order:mail", "order"), RetryOrder.of(new TreeMap<>(failed)));
  }

  @Test
  void ordersALongChainAgainstTheOrderOfItsIds() {
    Map<String, List<String>> failed = new TreeMap<>();
    IntStream.range(0, 20_000).forEach(i -> failed.put("t" + i, List.of("t" + (i + 1))));
    assertEquals(
        IntStream.range(0, 20_000).mapToObj(i -> "t" + (19_999 - i)).toList(),
        RetryOrder.of(failed));
  }

  @Test
  void keepsTheTasksOfACycle() {
    assertEquals(
        List.of("a", "b"),
        RetryOrder.of(new TreeMap<>(Map.of("a", List.of("b"), "b", List.of("a")))));
  }
}
