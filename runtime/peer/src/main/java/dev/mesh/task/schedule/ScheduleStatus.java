package dev.mesh.task.schedule;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The state of a schedule at one moment. Immutable.
 *
 * @param next the next scheduled time; empty while the schedule is paused
 * @param runs the pending runs and the last 10 others, newest first
 */
public record ScheduleStatus(
    Schedule schedule, boolean paused, Optional<Instant> next, List<Run> runs) {

  public ScheduleStatus {
    runs = List.copyOf(runs);
  }

  /**
   * One time of a schedule.
   *
   * @param task the id of the run's task, if the run is pending or submitted
   * @param error why the task was refused; only the latest refusal has it
   */
  public record Run(Instant time, Outcome outcome, Optional<String> task, Optional<String> error) {}

  /** The outcome of a run. To see how a submitted task has ended, ask for the task. */
  public enum Outcome {
    /** The mesh has not accepted the task yet, and tries again. */
    PENDING,
    /** The mesh has the task. */
    SUBMITTED,
    /** The task of an earlier run was still open, see {@link Schedule.Overlap#SKIP}. */
    SKIPPED,
    /** This time was missed, and so were the times up to the next run. */
    MISSED,
    /** The mesh has refused the task as invalid. */
    REFUSED
  }
}
