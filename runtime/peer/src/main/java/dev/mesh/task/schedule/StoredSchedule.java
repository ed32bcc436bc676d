package dev.mesh.task.schedule;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.Relations;
import dev.mesh.task.Task;
import dev.mesh.task.schedule.Schedule.Missed;
import dev.mesh.task.schedule.Schedule.Overlap;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Base64;
import java.util.Optional;

/**
 * A schedule as the shared memory keeps it, in JSON.
 *
 * @param chain the number of the chain of tasks that runs the schedule; a replaced schedule gets a
 *     new number
 * @param started whether the first task of the chain is in the ledger
 */
record StoredSchedule(
    long chain,
    boolean started,
    String when,
    String zone,
    Missed missed,
    Overlap overlap,
    Job job) {

  /**
   * The template for a schedule's tasks. It contains no absolute times.
   *
   * @param payload in base64
   * @param deadline the time from the start to the deadline
   */
  record Job(
      String kind,
      String payload,
      Task.PeerChoice peer,
      int priority,
      Optional<Duration> deadline,
      Relations relations,
      int retries) {}

  static StoredSchedule of(Schedule schedule, long chain, Instant now) {
    Task task = schedule.task();
    Job job =
        new Job(
            task.kind(),
            Base64.getEncoder().encodeToString(task.payload().toArray()),
            task.peer(),
            task.priority(),
            task.timing().deadline().map(deadline -> wholeSeconds(Duration.between(now, deadline))),
            task.relations(),
            task.retries());
    return new StoredSchedule(
        chain,
        false,
        schedule.when(),
        schedule.zone().getId(),
        schedule.missed(),
        schedule.overlap(),
        job);
  }

  /**
   * Rounds the time until a deadline up to whole seconds. Otherwise that time would differ slightly
   * whenever the same schedule is put again.
   */
  private static Duration wholeSeconds(Duration exact) {
    return Duration.ofSeconds(exact.plusNanos(999_999_999).toSeconds());
  }

  /** Returns the same schedule with a started chain. */
  StoredSchedule started(long ofChain) {
    return new StoredSchedule(ofChain, true, when, zone, missed, overlap, job);
  }

  /** Returns whether this schedule has started, and has the same definition as {@code other}. */
  boolean isStartedAs(StoredSchedule other) {
    return equals(other.started(chain));
  }

  Times times() {
    return Times.parse(when, ZoneId.of(zone));
  }

  /** Returns the task for one run of the schedule. */
  Task task(String id, Instant start) {
    return new Task(
        id,
        job.kind(),
        Bytes.wrap(Base64.getDecoder().decode(job.payload())),
        job.peer(),
        job.priority(),
        new Task.Timing(Optional.empty(), job.deadline().map(start::plus)),
        job.relations(),
        job.retries());
  }

  Schedule toSchedule(String name, Instant now) {
    return new Schedule(name, when, ZoneId.of(zone), task(name, now), missed, overlap);
  }
}
