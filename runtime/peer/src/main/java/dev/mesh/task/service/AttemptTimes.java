package dev.mesh.task.service;

import dev.mesh.task.Task;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** The time-out and the back-off of a task, for the templates of tasks that are stored as JSON. */
public record AttemptTimes(Optional<Duration> timeout, Optional<Task.Backoff> backoff) {
  /** Returns empty for a task that has neither. */
  public static Optional<AttemptTimes> of(Task task) {
    return Optional.of(new AttemptTimes(task.timing().timeout(), task.timing().backoff()))
        .filter(it -> it.timeout.isPresent() || it.backoff.isPresent());
  }

  /** Returns the timing of a task that may start at once. */
  public static Task.Timing timing(Optional<AttemptTimes> times, Optional<Instant> deadline) {
    return new Task.Timing(
        Optional.empty(),
        deadline,
        times.flatMap(AttemptTimes::timeout),
        times.flatMap(AttemptTimes::backoff));
  }
}
