package dev.mesh.task.ledger;

import dev.mesh.protocols.tasks.workflows.Outcomes;
import dev.mesh.task.Task;
import dev.mesh.task.telemetry.TraceHeaders;
import java.net.URI;

/**
 * The payload of a notification task, which reports the end of another task to a URL.
 *
 * <p>The components are the stored form, which {@code StoredFormsTest} holds fixed.
 *
 * @param task the id of the other task
 */
public record Notification(String task, URI url) {
  /** The kind of these tasks. */
  public static final String KIND = Outcomes.NOTIFY_KIND;

  /**
   * Returns the notification task, which waits in the ledger until {@code other} has ended. Both
   * tasks belong to the same trace.
   */
  public static Task after(Task other, URI url) {
    Task task = new Notification(other.id(), url).toTask();
    return TraceHeaders.traceOf(other)
        .map(trace -> task.traceparent(trace.traceparent(), trace.tracestate().orElse("")))
        .orElse(task);
  }

  private Task toTask() {
    return InternalTasks.of(KIND, this)
        .id(task + Task.NOTIFY_SUFFIX)
        .afterAny(task)
        .retries(Task.MAX_RETRIES);
  }
}
