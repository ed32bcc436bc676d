package dev.mesh.task.schedule.service;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.mesh.json.JsonValues;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.Task;
import dev.mesh.task.ledger.StoredParts;
import dev.mesh.task.ledger.TaskContents;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;

/**
 * The template for a schedule's tasks, stored as JSON. It contains no absolute times.
 *
 * @param payload in base64
 * @param deadline the time from the start to the deadline
 * @param metadata see {@link TaskContents#store}
 */
public record Job(
    String kind,
    String payload,
    StoredParts.Peer peer,
    int priority,
    Optional<Duration> deadline,
    StoredParts.Links relations,
    int retries,
    @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<StoredParts.Times> times,
    @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> metadata) {

  public static Job of(Task task, Instant now) {
    return new Job(
        task.kind(),
        Base64.getEncoder().encodeToString(task.payload().toArray()),
        StoredParts.Peer.of(task.peer()),
        task.priority(),
        task.timing().deadline().map(deadline -> wholeSeconds(Duration.between(now, deadline))),
        StoredParts.Links.of(task.relations()),
        task.retries(),
        StoredParts.Times.of(task.timing()),
        Optional.of(TaskContents.store(task.metadata()).asUtf8()).filter(it -> !it.isEmpty()));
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

  boolean hasHeaders() {
    return !TaskContents.restore(Bytes.utf8(metadata.orElse(""))).headers().isEmpty();
  }

  Optional<String> key() {
    return TaskContents.restore(Bytes.utf8(metadata.orElse(""))).turns().key();
  }

  /** Returns the task for one run of the schedule. */
  public Task task(String id, Instant start) {
    return new Task(
        id,
        kind,
        Bytes.wrap(Base64.getDecoder().decode(payload)),
        peer.restore(),
        priority,
        StoredParts.Times.restore(times, deadline.map(start::plus)),
        relations.restore(),
        retries,
        TaskContents.restore(Bytes.utf8(metadata.orElse(""))));
  }
}
