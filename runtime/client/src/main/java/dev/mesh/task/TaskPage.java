package dev.mesh.task;

import java.util.List;
import java.util.Optional;

/**
 * One page of the tasks that match a {@link TaskSearch}. Immutable.
 *
 * @param tasks the tasks, without payloads, results and histories
 * @param next the cursor for {@link TaskSearch#after(String)}; present only if more tasks match
 */
public record TaskPage(List<TaskDetails> tasks, Optional<String> next) {
  public TaskPage {
    tasks = List.copyOf(tasks);
  }
}
