package dev.mesh.task.replay.host;

import dev.mesh.protocols.Bytes;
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
    List<StepClaims.Batched> batch) {

  /** Creates a task without a batch. */
  public RunInput(
      String id,
      String kind,
      Bytes payload,
      int attempt,
      long token,
      Optional<Instant> deadline,
      TaskMetadata metadata,
      HistoryPage history,
      int maxResult) {
    this(id, kind, payload, attempt, token, deadline, metadata, history, maxResult, List.of());
  }

  public RunInput with(HistoryPage other) {
    return new RunInput(
        id, kind, payload, attempt, token, deadline, metadata, other, maxResult, batch);
  }
}
