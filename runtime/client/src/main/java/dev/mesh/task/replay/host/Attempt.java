package dev.mesh.task.replay.host;

import dev.mesh.wire.Wire;
import java.util.List;
import java.util.Optional;

/**
 * The ledger's facts about an attempt, on their way to the engine. Each is a field of a claim.
 *
 * @param seed the source of the steps' idempotency keys
 * @param failures the failed attempts since the last manual retry
 * @param ownRetries the retries of the task, unless those of its kind apply
 * @param needsPolicy whether the task has its own time-out, and the retries of its kind
 * @param ownPauses the first and the longest pause of the task's own back-off, in ms; or empty
 */
@Wire.Sparse
public record Attempt(
    Optional<String> seed,
    int failures,
    Optional<Integer> ownRetries,
    boolean needsPolicy,
    List<Long> ownPauses) {

  /** Any attempt below feature level 4. */
  public static final Attempt UNKNOWN = first(Optional.empty());

  /** Returns the first attempt of a task that follows the policy of its kind. */
  public static Attempt first(Optional<String> seed) {
    return new Attempt(seed, 0, Optional.empty(), false, List.of());
  }
}
