package dev.mesh.task.schedule;

import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Optional;

/**
 * A task that runs at set times. Immutable: {@link #of} makes a schedule with defaults, and the
 * methods that take a value return a copy with that value.
 *
 * @param name 1 to 100 characters of {@code [A-Za-z0-9._-]}
 * @param when a cron expression with five fields, like {@code 0 3 * * *}, or an interval, like
 *     {@code every 5m}
 * @param zone the time zone of the cron expression
 * @param task the task to run each time. Its id is replaced by the name of the schedule and the
 *     time. Its deadline moves with each run, so that the time until it stays the same
 * @param missed what happens to times at which the mesh was down
 * @param overlap what happens while the task of an earlier time has not ended
 */
public record Schedule(
    String name, String when, ZoneId zone, Task task, Missed missed, Overlap overlap) {

  /** The rule for times at which the mesh was down. */
  public enum Missed {
    /** The task runs once, for the latest of them. */
    LATEST,
    /** The task runs for each of them. */
    ALL,
    /** The task waits for the next time. */
    NONE
  }

  /** The rule for a time that comes while the task of an earlier time has not ended. */
  public enum Overlap {
    /** The task runs beside it. Use {@link Task#limit} to let it wait instead. */
    ALLOW,
    /** The time is left out. */
    SKIP
  }

  /**
   * Checks every part.
   *
   * @throws InvalidTaskException with the wrong value and the remedy
   */
  public Schedule {
    Task.checkSchedule(name);
    Times.parse(when, zone);
    if (task.timing().notBefore().isPresent() || !task.relations().after().isEmpty()) {
      throw new InvalidTaskException(
          "the task of schedule '%s' starts at the times of the schedule; leave out notBefore and after"
              .formatted(name));
    }
  }

  /** Returns a schedule in UTC that runs once after missed times, and allows overlaps. */
  public static Schedule of(String name, String when, Task task) {
    return new Schedule(name, when, ZoneId.of("UTC"), task, Missed.LATEST, Overlap.ALLOW);
  }

  /** Returns the first time after {@code time}; empty if there is none. */
  public Optional<Instant> next(Instant time) {
    return Times.parse(when, zone).after(time);
  }

  public Schedule zone(ZoneId value) {
    return new Schedule(name, when, value, task, missed, overlap);
  }

  public Schedule missed(Missed value) {
    return new Schedule(name, when, zone, task, value, overlap);
  }

  public Schedule overlap(Overlap value) {
    return new Schedule(name, when, zone, task, missed, value);
  }
}
