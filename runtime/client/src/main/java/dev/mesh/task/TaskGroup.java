package dev.mesh.task;

import dev.mesh.wire.Wire;

/**
 * The number of tasks in a group, by their state. See {@link Task#group}.
 *
 * @param open the tasks that wait or run
 */
public record TaskGroup(
    @Wire.Name("group") String name,
    int open,
    int completed,
    int failed,
    int cancelled,
    int expired) {

  /** Returns whether all tasks of the group have completed. */
  public boolean isCompleted() {
    return open == 0 && failed == 0 && cancelled == 0 && expired == 0;
  }
}
