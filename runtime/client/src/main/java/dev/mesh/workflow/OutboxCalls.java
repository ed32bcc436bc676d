package dev.mesh.workflow;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The submissions for whose answers a relay has stopped waiting. A peer answers late for a kind
 * without room, and the other kinds go on meanwhile. Not thread-safe.
 */
final class OutboxCalls {
  private static final int MAX_CALLS = 1_000;

  /** An answer that is not fetched by then belongs to a row that another relay has deleted. */
  private static final Duration KEEP = Duration.ofMinutes(2);

  /** A submission, with the mark of {@link OutboxTable#beginSubmission}. */
  record Call(String kind, CompletableFuture<?> answer, String mark, Instant began) {}

  private final Map<Long, Call> byRow = new HashMap<>();

  boolean hasRoom() {
    Instant oldest = Instant.now().minus(KEEP);
    byRow.values().removeIf(it -> it.began().isBefore(oldest));
    return byRow.size() < MAX_CALLS;
  }

  void keep(long row, Call call) {
    byRow.put(row, call);
  }

  boolean has(long row) {
    return byRow.containsKey(row);
  }

  /** Returns whether a row must wait: for its own answer, or else for those of its kind. */
  boolean isWaiting(long row, String kind) {
    return has(row)
        ? !byRow.get(row).answer().isDone()
        : byRow.values().stream().anyMatch(it -> it.kind().equals(kind) && !it.answer().isDone());
  }

  Optional<Call> take(long row) {
    return Optional.ofNullable(byRow.remove(row));
  }
}
