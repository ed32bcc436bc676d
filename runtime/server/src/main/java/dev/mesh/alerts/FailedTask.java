package dev.mesh.alerts;

import dev.mesh.task.TaskDetails;
import java.time.Instant;

/**
 * A task that has failed for good.
 *
 * @param error the beginning of the error, without colours
 * @param group the id of the task's {@link FailureGroup}
 * @param isPermanent whether the handler has said that a retry cannot help. It has not for a stuck
 *     task
 * @param hasKey whether the task has a key, which rules out a retry once the task has passed it on
 */
public record FailedTask(
    String id,
    String kind,
    Instant ended,
    String error,
    String group,
    boolean isPermanent,
    boolean hasKey) {

  public static FailedTask of(TaskDetails task) {
    return of(
        task.view().id(),
        task.view().kind(),
        task.times().ended().orElse(task.times().submitted()),
        task.view().error().orElse(""),
        task.isPermanentFailure() && !task.view().isStuck(),
        task.metadata().turns().key().isPresent());
  }

  static FailedTask of(String id, String kind, Instant ended, String error, boolean isPermanent) {
    return of(id, kind, ended, error, isPermanent, false);
  }

  static FailedTask of(
      String id, String kind, Instant ended, String error, boolean isPermanent, boolean hasKey) {
    return new FailedTask(
        id,
        kind,
        ended,
        ErrorPattern.withoutColours(error),
        ErrorPattern.idOf(error, id),
        isPermanent,
        hasKey);
  }
}
