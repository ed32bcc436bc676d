package dev.mesh.protocols.tasks.books;

import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.Failures.Failure;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Finds the failed tasks whose time is over. A kind with a longer retention spares its tasks, which
 * then stand in front of the others. So a search goes on behind those, and looks at them again only
 * once in a while.
 */
final class OverdueFailures {
  private static final long MAX_PAUSE_MILLIS = 60 * 60 * 1_000L;

  private final LedgerState state;
  private final long retentionMillis;

  /** This task and all before it were spared. */
  private Optional<Failure> lastSpared = Optional.empty();

  private long restartAt;

  /**
   * @param retentionMillis the mesh's retention of failures
   */
  OverdueFailures(LedgerState state, long retentionMillis) {
    this.state = state;
    this.retentionMillis = retentionMillis;
  }

  /** Returns the overdue tasks among the next {@code limit}, oldest first. */
  List<Failure> next(int limit, long now) {
    Optional<Failure> start = lastSpared;
    List<Failure> lot =
        start
            .map(it -> state.failures().after(it, limit))
            .orElseGet(() -> state.failures().oldest(limit));
    List<Failure> overdue = new ArrayList<>();
    boolean areAllSpared = true;
    for (Failure it : lot) {
      if (it.at() > now - retentionMillis) {
        areAllSpared = false;
      } else if (it.at() <= now - retentionOf(it)) {
        areAllSpared = false;
        overdue.add(it);
      } else if (areAllSpared) {
        lastSpared = Optional.of(it);
      }
    }
    if (start.isEmpty()) {
      restartAt = now + Math.min(MAX_PAUSE_MILLIS, retentionMillis / 10);
    } else if (now >= restartAt && overdue.isEmpty() && lastSpared.equals(start)) {
      lastSpared = Optional.empty();
      return next(limit, now);
    }
    return overdue;
  }

  private long retentionOf(Failure failure) {
    return state
        .findBrief(failure.id())
        .map(it -> state.kept().retentions().failedMillisOf(it.kind(), retentionMillis))
        .orElse(retentionMillis);
  }
}
