package dev.mesh.task;

import java.util.List;
import java.util.Optional;

/**
 * Limits that are in use or that an operator has set, in the order of their keys. Later releases
 * may add components.
 *
 * @param after the key after which the list goes on; empty on the last page
 */
public record LimitPage(List<Entry> limits, Optional<String> after) {

  public LimitPage {
    limits = List.copyOf(limits);
  }

  /**
   * The rate or the cap of a key. Later releases may add components.
   *
   * @param rate whether the limit counts starts; otherwise it counts running tasks
   * @param ofTasks the limit of the latest task that has asked for a permit
   * @param ofOperator the limit from {@link Tasks#setLimit}, which holds in place of the tasks' own
   * @param used the permits that are taken
   * @param waiting the tasks that need a permit. Of those with a tenant or several limits, only the
   *     first few count
   */
  public record Entry(
      String key,
      boolean rate,
      Optional<Task.Limit> ofTasks,
      Optional<Task.Limit> ofOperator,
      long used,
      long waiting) {}
}
