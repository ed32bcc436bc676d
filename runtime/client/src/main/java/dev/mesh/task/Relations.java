package dev.mesh.task;

import dev.mesh.protocols.tasks.spec.Trace;
import java.net.URI;
import java.util.List;
import java.util.Optional;

/**
 * How a task relates to other tasks, and the URL to call after its end.
 *
 * @param after the ids of the tasks that must end first; at most {@value Task#MAX_AFTER}
 * @param anyEnd whether this task runs even if a task in {@code after} fails, expires or is
 *     cancelled
 * @param limit the concurrency or rate limit that the task shares with other tasks; empty if there
 *     is none
 * @param group the name of the task's group; empty if it has none
 * @param notifyUrl the URL that the mesh calls when the task has ended; empty if there is none
 * @param traceparent the submitter's span, see {@link Task#traceparent(String)}
 * @param tracestate the vendors' data that goes with {@code traceparent}; at most 2,048 characters
 */
public record Relations(
    List<String> after,
    boolean anyEnd,
    Optional<Task.Limit> limit,
    Optional<String> group,
    Optional<URI> notifyUrl,
    Optional<String> traceparent,
    Optional<String> tracestate) {
  static final Relations NONE =
      new Relations(
          List.of(), false, Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());

  /**
   * Validates all components.
   *
   * @throws InvalidTaskException if a name or the URL is wrong, or if there are too many tasks in
   *     {@code after}
   */
  public Relations {
    after = List.copyOf(after);
    after.forEach(Task::checkId);
    if (after.size() > Task.MAX_AFTER) {
      throw new InvalidTaskException(
          "a task cannot wait for %d others, only for up to %d; put a task in between"
              .formatted(after.size(), Task.MAX_AFTER));
    }
    group.ifPresent(Task::checkGroup);
    notifyUrl.ifPresent(Relations::checkUrl);
    if (traceparent.isPresent() && !Task.isTraceparent(traceparent.get())) {
      throw new InvalidTaskException(
          "the traceparent '%s' is not in the form of W3C Trace Context; write 00-TRACE-SPAN-FLAGS with 32, 16 and 2 hexadecimal digits"
              .formatted(TaskChecks.brief(traceparent.get())));
    }
    tracestate.ifPresent(state -> checkTracestate(state, traceparent.isPresent()));
  }

  /** Creates relations without a {@code tracestate}. */
  public Relations(
      List<String> after,
      boolean anyEnd,
      Optional<Task.Limit> limit,
      Optional<String> group,
      Optional<URI> notifyUrl,
      Optional<String> traceparent) {
    this(after, anyEnd, limit, group, notifyUrl, traceparent, Optional.empty());
  }

  private static void checkTracestate(String state, boolean hasParent) {
    if (!hasParent) {
      throw new InvalidTaskException(
          "the tracestate '%s' has no traceparent; give both or neither"
              .formatted(TaskChecks.brief(state)));
    } else if (!Trace.fitState(state).equals(state)) {
      throw new InvalidTaskException(
          "the tracestate '%s' is not in the form of W3C Trace Context; write key=value,key=value with up to %d characters"
              .formatted(TaskChecks.brief(state), Trace.MAX_STATE_CHARS));
    }
  }

  private static void checkUrl(URI url) {
    if (!url.isAbsolute()
        || !List.of("http", "https").contains(url.getScheme())
        || url.getHost() == null) {
      throw new InvalidTaskException(
          "'%s' is no URL to call; write it like https://example.org/ended"
              .formatted(TaskChecks.brief(url.toString())));
    }
  }

  Relations withAfter(List<String> ids, boolean isAnyEnd) {
    return new Relations(ids, isAnyEnd, limit, group, notifyUrl, traceparent, tracestate);
  }

  Relations withLimit(Task.Limit value) {
    return new Relations(
        after, anyEnd, Optional.of(value), group, notifyUrl, traceparent, tracestate);
  }

  Relations withGroup(String value) {
    return new Relations(
        after, anyEnd, limit, Optional.of(value), notifyUrl, traceparent, tracestate);
  }

  Relations withNotifyUrl(URI value) {
    return new Relations(after, anyEnd, limit, group, Optional.of(value), traceparent, tracestate);
  }

  Relations withTrace(Optional<String> parent, Optional<String> state) {
    return new Relations(after, anyEnd, limit, group, notifyUrl, parent, state);
  }
}
