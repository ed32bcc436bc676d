package dev.mesh.protocols.tasks.caller;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Orders failed tasks for a retry. A task fails again at once while a task that it needs is still
 * failed. So predecessors come before their successors, and children before their parents.
 */
public final class RetryOrder {
  /** The id of a task that a handler has started: the parent's id, and a name or a number. */
  private static final Pattern CHILD = Pattern.compile("(.+):[^:]+");

  private final Map<String, List<String>> neededBy = new HashMap<>();
  private final Map<String, Integer> needs = new HashMap<>();

  private RetryOrder() {}

  /**
   * Returns the ids in an order in which they can be retried (Kahn's algorithm).
   *
   * @param predecessors the predecessors of each task to retry; other tasks are ignored
   */
  public static List<String> of(Map<String, List<String>> predecessors) {
    return inRounds(predecessors).stream().flatMap(List::stream).toList();
  }

  /** Returns the same order in rounds. The tasks of one round can be retried at the same time. */
  public static List<List<String>> inRounds(Map<String, List<String>> predecessors) {
    RetryOrder order = new RetryOrder();
    predecessors.forEach((id, earlier) -> {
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

  private List<List<String>> sort(Set<String> ids) {
    List<List<String>> rounds = new ArrayList<>();
    List<String> free = ids.stream().filter(id -> !needs.containsKey(id)).toList();
    while (!free.isEmpty()) {
      rounds.add(free);
      free = release(free);
    }
    // An id that was used again can close a cycle.
    ids.stream().filter(id -> needs.getOrDefault(id, 0) > 0).map(List::of).forEach(rounds::add);
    return rounds;
  }

  /** Returns the tasks that have needed nothing more than those of {@code round}. */
  private List<String> release(List<String> round) {
    List<String> free = new ArrayList<>();
    for (String id : round) {
      for (String later : neededBy.getOrDefault(id, List.of())) {
        if (needs.merge(later, -1, Integer::sum) == 0) {
          free.add(later);
        }
      }
    }
    return free;
  }
}
