package dev.mesh.client;

import dev.mesh.task.Task;
import java.time.ZoneId;

/**
 * A task that runs at set times. The mesh checks {@code when} in {@link RemoteSchedules#put}.
 * Immutable.
 *
 * @param when a cron expression like {@code 0 3 * * *}, or an interval like {@code every 5m}
 * @param task each run gets an id of its own, made of the schedule's name and the time
 */
public record RemoteSchedule(
    String name, String when, ZoneId zone, Task task, Missed missed, Overlap overlap) {
  /** Which of the runs take place that were due while the mesh was down. */
  public enum Missed {
    LATEST,
    ALL,
    NONE
  }

  /** Whether a run takes place while the previous run is open. */
  public enum Overlap {
    ALLOW,
    SKIP
  }

  public RemoteSchedule {
    Task.checkSchedule(name);
  }

  /** Returns a schedule in UTC, with {@link Missed#LATEST} and {@link Overlap#ALLOW}. */
  public static RemoteSchedule of(String name, String when, Task task) {
    return new RemoteSchedule(name, when, ZoneId.of("UTC"), task, Missed.LATEST, Overlap.ALLOW);
  }

  public RemoteSchedule zone(ZoneId value) {
    return new RemoteSchedule(name, when, value, task, missed, overlap);
  }

  public RemoteSchedule missed(Missed value) {
    return new RemoteSchedule(name, when, zone, task, value, overlap);
  }

  public RemoteSchedule overlap(Overlap value) {
    return new RemoteSchedule(name, when, zone, task, missed, value);
  }
}
