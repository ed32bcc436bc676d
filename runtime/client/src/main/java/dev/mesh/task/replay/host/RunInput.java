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
 * @param seed the source of its steps' idempotency keys; empty below feature level 4
 * @param failures the failed attempts since the last manual retry; 0 below feature level 4
 * @param ownRetries the retries of the task, unless those of its kind apply
 * @param needsPolicy whether the task has its own time-out, and the retries of its kind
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
    Optional<String> seed,
    int failures,
    Optional<Integer> ownRetries,
    boolean needsPolicy) {

  /** Creates a task without a batch and without a seed. */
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
    this(
        id,
        kind,
        payload,
        attempt,
        token,
        deadline,
        metadata,
        history,
        maxResult,
        List.of(),
        Optional.empty(),
        0,
        Optional.empty(),
        false);
  }

  public RunInput with(HistoryPage other) {
    return new RunInput(
        id,
        kind,
        payload,
        attempt,
        token,
        deadline,
        metadata,
        other,
        maxResult,
        batch,
        seed,
        failures,
        ownRetries,
        needsPolicy);
  }

  public RunInput withSeed(Optional<String> other) {
    return new RunInput(
        id,
        kind,
        payload,
        attempt,
        token,
        deadline,
        metadata,
        history,
        maxResult,
        batch,
        other,
        failures,
        ownRetries,
        needsPolicy);
  }

  public RunInput withAttempts(int failed, Optional<Integer> retries) {
    return new RunInput(
        id,
        kind,
        payload,
        attempt,
        token,
        deadline,
        metadata,
        history,
        maxResult,
        batch,
        seed,
        failed,
        retries,
        needsPolicy);
  }

  /** Returns whether the task, or a task of its batch, has a time to live for its key. */
  public boolean hasKeyTtl() {
    return metadata.turns().keyTtl().isPresent()
        || batch.stream().anyMatch(it -> it.task().metadata().turns().keyTtl().isPresent());
  }
}
