package dev.mesh.task.replay.host;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskMetadata;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A task that a worker holds.
 *
 * @param history the beginning of its history
 * @param maxResult the maximum size of a result, in bytes
 * @param batch the next tasks of its key, see {@code KeyBatch}
 */
public record RunInput(
    String id,
    String kind,
    Bytes payload,
    int attempt,
    long token,
    Optional<Instant> deadline,
    TaskMetadata metadata,
    HistoryPage history,
    int maxResult,
    List<StepClaims.Batched> batch,
    Attempt facts) {

  public static RunInput of(
      TaskClaims.Claimed task,
      HistoryPage history,
      int maxResult,
      List<StepClaims.Batched> batch,
      Attempt facts) {
    return new RunInput(
        task.id(),
        task.kind(),
        task.payload(),
        task.attempt(),
        task.token(),
        task.deadline(),
        task.metadata(),
        history,
        maxResult,
        batch,
        facts);
  }

  public RunInput with(HistoryPage other) {
    return new RunInput(
        id, kind, payload, attempt, token, deadline, metadata, other, maxResult, batch, facts);
  }

  public RunInput withoutBatch() {
    return new RunInput(
        id, kind, payload, attempt, token, deadline, metadata, history, maxResult, List.of(),
        facts);
  }

  /** Returns whether the task, or a task of its batch, has a time to live for its key. */
  public boolean hasKeyTtl() {
    return metadata.turns().keyTtl().isPresent()
        || batch.stream().anyMatch(it -> it.task().metadata().turns().keyTtl().isPresent());
  }
}
