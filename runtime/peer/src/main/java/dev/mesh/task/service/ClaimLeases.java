package dev.mesh.task.service;

import dev.mesh.lock.Session;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Opens and renews the sessions under which programs hold claimed tasks, with few commits.
 * Thread-safe.
 *
 * <ul>
 *   <li>A claim's session lasts longer than its lease by a margin: a tenth, and at most a second.
 *       Until the margin is used up, the whole lease is still left, so a renewal needs no commit.
 *   <li>A worker that claims in quick succession gets several sessions opened at once, in one
 *       commit. Those that it has not taken after half of the margin are closed.
 * </ul>
 *
 * @param <S> the type of an open session
 */
final class ClaimLeases<S extends Session> {
  private static final long MAX_MARGIN_MILLIS = 1_000;
  private static final int LEASE_PER_MARGIN = 10;
  private static final int MAX_BATCH = 8;
  private static final int MAX_REMEMBERED = 4_096;

  /**
   * The services that the leases use.
   *
   * @param open opens a session with an owner and a time-out
   * @param renew renews a session by a commit
   * @param runAfter runs an action after a pause, on another thread
   */
  record Environment<S>(
      BiFunction<String, Duration, CompletionStage<S>> open,
      Function<String, CompletionStage<Void>> renew,
      BiConsumer<Duration, Runnable> runAfter,
      LongSupplier nanoTime) {}

  private record Wish(String worker, Duration lease) {}

  /** Sessions that were opened together. */
  private record Batch<S>(int size, Queue<CompletionStage<S>> spare) {}

  private final Environment<S> sessions;
  private final Map<Wish, Batch<S>> batches = new HashMap<>();

  /** When the margin of each of the latest sessions ends, in nanoseconds. */
  private final Map<String, Long> marginEnds = new LinkedHashMap<>();

  ClaimLeases(Environment<S> sessions) {
    this.sessions = sessions;
  }

  /** Returns a session that no other claim has. */
  synchronized CompletionStage<S> open(String worker, Duration lease) {
    Wish wish = new Wish(worker, lease);
    Batch<S> batch = batches.get(wish);
    if (batch == null || batch.spare().isEmpty()) {
      batch = openBatch(wish, batch == null ? 1 : Math.min(2 * batch.size(), MAX_BATCH));
    }
    return batch.spare().remove();
  }

  private Batch<S> openBatch(Wish wish, int size) {
    long marginMillis = Math.min(wish.lease().toMillis() / LEASE_PER_MARGIN, MAX_MARGIN_MILLIS);
    long marginEndNanos = sessions.nanoTime().getAsLong() + marginMillis * 1_000_000;
    Batch<S> batch = new Batch<>(size, new ArrayDeque<>());
    for (int i = 0; i < size; i++) {
      batch
          .spare()
          .add(
              sessions
                  .open()
                  .apply("worker " + wish.worker(), wish.lease().plusMillis(marginMillis))
                  .thenApply(session -> remember(session, marginEndNanos)));
    }
    batches.put(wish, batch);
    sessions.runAfter().accept(Duration.ofMillis(marginMillis / 2), () -> retire(wish, batch));
    return batch;
  }

  private synchronized void retire(Wish wish, Batch<S> batch) {
    batches.remove(wish, batch);
    batch.spare().forEach(spare -> spare.thenAccept(Session::close));
  }

  private synchronized S remember(S session, long marginEndNanos) {
    marginEnds.put(session.id(), marginEndNanos);
    if (marginEnds.size() > MAX_REMEMBERED) {
      marginEnds.remove(marginEnds.keySet().iterator().next());
    }
    return session;
  }

  /** Makes sure that a session lasts for its whole lease from now on. */
  CompletionStage<Void> renew(String session) {
    return hasMargin(session)
        ? CompletableFuture.completedStage(null)
        : sessions.renew().apply(session);
  }

  private synchronized boolean hasMargin(String session) {
    Long endNanos = marginEnds.get(session);
    return endNanos != null && sessions.nanoTime().getAsLong() - endNanos < 0;
  }
}
