package dev.mesh.backup;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * Makes checkpoints that have all groups as they were at one instant. Groups depend on each other
 * in both directions: a schedule records a task that a ledger has, and a task's result names output
 * that the memory has. So no order of copying would do.
 *
 * <p>The commit indexes are read before and after the checkpoints. If no index has changed, there
 * was an instant at which all groups stood at these indexes. A busy mesh needs a hold of its
 * proposals to get there. The result is right even if a hold is lost, late or over.
 */
record ConsistentCut(Steps mesh) {
  /**
   * The limits of the holds, tried in order. The first attempt has none: it suffices for an idle
   * mesh, and flushes the stores, so that later checkpoints are quick.
   */
  static final List<Duration> HOLDS = Stream.of(0, 2, 2, 5).map(Duration::ofSeconds).toList();

  /** The most checkpoints during one hold. Entries that were under way spoil the first few. */
  private static final int MAX_ROUNDS = 10;

  /** The steps of a cut. */
  interface Steps {
    /** Returns all groups with their present commit indexes. */
    CompletionStage<List<Manifest.Group>> readIndexes();

    /** Replaces the checkpoints with new ones, which have at least these indexes. */
    CompletionStage<?> checkpoint(List<Manifest.Group> groups);

    /** Asks all peers to hold their proposals; zero ends the hold. */
    void hold(Duration limit);
  }

  /** Returns the groups of the checkpoints; empty if the mesh has never stood still. */
  CompletionStage<Optional<List<Manifest.Group>>> make() {
    return attempt(0);
  }

  private CompletionStage<Optional<List<Manifest.Group>>> attempt(int number) {
    Duration limit = HOLDS.get(number);
    long deadlineNanos = System.nanoTime() + limit.toNanos();
    mesh.hold(limit);
    return mesh.readIndexes()
        .thenCompose(groups -> round(groups, MAX_ROUNDS, deadlineNanos))
        .whenComplete((cut, failure) -> mesh.hold(Duration.ZERO))
        .thenCompose(cut ->
            cut.isPresent() || number + 1 == HOLDS.size()
                ? CompletableFuture.completedStage(cut)
                : attempt(number + 1));
  }

  private CompletionStage<Optional<List<Manifest.Group>>> round(
      List<Manifest.Group> before, int left, long deadlineNanos) {
    return mesh.checkpoint(before)
        .thenCompose(done -> mesh.readIndexes())
        .thenCompose(after -> {
          if (after.equals(before)) {
            return CompletableFuture.completedStage(Optional.of(after));
          }
          return left > 1 && System.nanoTime() - deadlineNanos < 0
              ? round(after, left - 1, deadlineNanos)
              : CompletableFuture.completedStage(Optional.empty());
        });
  }
}
