package dev.mesh.task.schedule;

import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.task.ledger.ArgumentChecks;
import dev.mesh.task.schedule.rules.Times;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Optional;

/**
 * A task that runs at set times. Immutable: {@link #of} makes a schedule with defaults, and the
 * methods that take a value return a copy with that value.
 *
 * @param name 1 to 100 characters of {@code [A-Za-z0-9._-]}
 * @param when a cron expression with five fields, like {@code 0 3 * * *} or {@code @daily}, or an
 *     interval, like {@code every 5m}
 * @param zone the time zone of the cron expression, or of an interval of whole days
 * @param task the task to run each time. Its id is replaced by the name of the schedule and the
 *     time. Its deadline moves with each run, so that every run has the same amount of time
 * @param missed what happens to runs that were due while the mesh was down
 * @param overlap what happens if a run is due while the previous run has not ended
 */
public record Schedule(
    String name, String when, ZoneId zone, Task task, Missed missed, Overlap overlap) {

  /** Enough to list every value of each field. Longer expressions take seconds to parse. */
  private static final int MAX_WHEN_LENGTH = 1_000;

  /** The rule for times that are more than a minute late, for example because the mesh was down. */
  public enum Missed {
    /** The task runs once, for the latest missed time. */
    LATEST,
    /** The task runs once for each missed time. */
    ALL,
    /** Missed runs are skipped; the task runs at the next scheduled time. */
    NONE
  }

  /** The rule for a run that is due while the previous run has not ended. */
  public enum Overlap {
    /** Both tasks run concurrently. Use {@link Task#limit} to make the new task wait instead. */
    ALLOW,
    /** The new run is skipped. */
    SKIP
  }

  /**
   * Validates all components.
   *
   * @throws InvalidTaskException if a value is invalid; the message says how to correct it
   */
  public Schedule {
    Task.checkSchedule(name);
    Times.parse(when, zone);
    if (task.metadata().startAgain().isPresent()) {
      throw ArgumentChecks.againInSchedule(name);
    } else if (task.timing().notBefore().isPresent() || !task.relations().after().isEmpty()) {
      throw new InvalidTaskException(
          "the task of schedule '%s' starts at the times of the schedule; leave out notBefore and after"
              .formatted(name));
    }
  }

  /**
   * Returns a schedule in UTC, with the rules {@link Missed#LATEST} and {@link Overlap#ALLOW}.
   *
   * @param when up to 1,000 characters
   */
  public static Schedule of(String name, String when, Task task) {
    // The constructor has no such bound, because it also reads stored schedules.
    if (when.length() > MAX_WHEN_LENGTH) {
      throw new InvalidTaskException(
          "'%.40s...' has %d characters, more than %d; use ranges and steps, like 0-30/5"
              .formatted(when, when.length(), MAX_WHEN_LENGTH));
    }
    return new Schedule(name, when, ZoneId.of("UTC"), task, Missed.LATEST, Overlap.ALLOW);
  }

  /** Returns the first scheduled time after {@code time}; empty if there is none. */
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
