package dev.mesh.task.schedule.service;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.mesh.json.JsonValues;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.Relations;
import dev.mesh.task.Task;
import dev.mesh.task.service.AttemptTimes;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;

/**
 * The template for a schedule's tasks, stored as JSON. It contains no absolute times.
 *
 * @param payload in base64
 * @param deadline the time from the start to the deadline
 */
public record Job(
    String kind,
    String payload,
    Task.PeerChoice peer,
    int priority,
    Optional<Duration> deadline,
    Relations relations,
    int retries,
    @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<AttemptTimes> times) {

  public static Job of(Task task, Instant now) {
    return new Job(
        task.kind(),
        Base64.getEncoder().encodeToString(task.payload().toArray()),
        task.peer(),
        task.priority(),
        task.timing().deadline().map(deadline -> wholeSeconds(Duration.between(now, deadline))),
        task.relations(),
        task.retries(),
        AttemptTimes.of(task));
  }

  /**
   * Rounds the time until a deadline up to whole seconds. Otherwise that time would differ slightly
   * whenever the same schedule is put again.
   */
  private static Duration wholeSeconds(Duration exact) {
    return Duration.ofSeconds(exact.plusNanos(999_999_999).toSeconds());
  }

  public static Job decode(Bytes json) {
    return JsonValues.read(json, Job.class);
  }

  public Bytes encode() {
    return JsonValues.write(this);
  }

  /** Returns the task for one run of the schedule. */
  public Task task(String id, Instant start) {
    return new Task(
        id,
        kind,
        Bytes.wrap(Base64.getDecoder().decode(payload)),
        peer,
        priority,
        AttemptTimes.timing(times, deadline.map(start::plus)),
        relations,
        retries);
  }
}
