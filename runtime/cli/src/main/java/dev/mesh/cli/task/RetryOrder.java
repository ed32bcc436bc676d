package dev.mesh.cli.task;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Orders failed tasks for a retry. A task fails again at once while a task that it needs is still
 * failed. So predecessors come before their successors, and children before their parents.
 */
final class RetryOrder {
  /** The id of a task that a handler has started: the parent's id and a number. */
  private static final Pattern CHILD = Pattern.compile("(.+):[0-9]+");

  private final Map<String, List<String>> neededBy = new HashMap<>();
  private final Map<String, Integer> needs = new HashMap<>();

  private RetryOrder() {}

  /**
   * Returns the ids in an order in which they can be retried (Kahn's algorithm).
   *
   * @param predecessors the predecessors of each task to retry; other tasks are ignored
   */
  static List<String> of(Map<String, List<String>> predecessors) {
    RetryOrder order = new RetryOrder();
    predecessors.forEach(
        (id, earlier) -> {
          earlier.stream().filter(predecessors::containsKey).forEach(it -> order.link(it, id));
          Matcher child = CHILD.matcher(id);
          if (child.matches()
              && predecessors.containsKey(child.group(1))
              && !earlier.contains(child.group(1))) {
            order.link(id, child.group(1));
          }
        });
    return order.sort(predecessors.keySet());
  }

  private void link(String first, String second) {
    neededBy.computeIfAbsent(first, any -> new ArrayList<>()).add(second);
    needs.merge(second, 1, Integer::sum);
  }

  private List<String> sort(Set<String> ids) {
    Set<String> sorted = new LinkedHashSet<>();
    Queue<String> free =
        new ArrayDeque<>(ids.stream().filter(id -> !needs.containsKey(id)).toList());
    while (!free.isEmpty()) {
      String id = free.remove();
      sorted.add(id);
      for (String later : neededBy.getOrDefault(id, List.of())) {
        if (needs.merge(later, -1, Integer::sum) == 0) {
          free.add(later);
        }
      }
    }
    sorted.addAll(ids); // an id that was used again can close a cycle
    return List.copyOf(sorted);
  }
}
