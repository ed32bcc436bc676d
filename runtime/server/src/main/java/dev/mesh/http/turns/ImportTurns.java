package dev.mesh.http.turns;

import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Sizes the batches of a team's NDJSON request, and gives them their turns.
 *
 * <p>Batches are small, so that other teams can pass. But a ledger that is full or has no leader
 * holds each batch for up to 10 s, whatever its size. So a batch that has <i>stalled</i> is
 * followed by one of the full size, whose tasks wait together. The time for a stall grows with the
 * batch, so that a mesh that is only busy gets small batches again.
 */
public final class ImportTurns {
  private static final long SHORTEST_STALL_MILLIS = 500;

  /** Leaves half of the ledger's wait for reading the next batch. */
  private static final long FULL_STALL_MILLIS = 5_000;

  private final TeamQueue queue;
  private final ScheduledExecutorService loop;
  private final Runnable onStall;

  private long stallMillis;
  private boolean hasStalled;
  private boolean followsStall;

  /**
   * @param loop the request's event loop, which makes all calls
   */
  public ImportTurns(TeamQueue queue, ScheduledExecutorService loop, Runnable onStall) {
    this.queue = queue;
    this.loop = loop;
    this.onStall = onStall;
  }

  /** Returns whether the next batch may have this size. */
  public boolean fits(int tasks, long bytes) {
    return hasStalled ? queue.canSaveUp(tasks) : queue.fits(tasks, bytes);
  }

  /** Begins a batch, whose size is this fraction of the full size. */
  public void begin(double fraction) {
    stallMillis = Math.max(SHORTEST_STALL_MILLIS, (long) (FULL_STALL_MILLIS * fraction));
    followsStall = hasStalled;
    hasStalled = false;
  }

  /** Submits the batch in its turn. Its waits for permits and for the turn are no stall. */
  public <T> CompletionStage<T> run(Cost cost, Supplier<CompletionStage<T>> submit) {
    Supplier<CompletionStage<T>> work = () -> watch(submit.get());
    return followsStall
        ? queue
            .saveUp(cost.permits(), loop)
            .thenCompose(saved -> queue.run(cost.withoutPermits(), loop, work))
        : queue.run(cost, loop, work);
  }

  /** Notes a stall if this call for the batch takes too long. */
  public <T> CompletionStage<T> watch(CompletionStage<T> call) {
    Future<?> timer = loop.schedule(this::stall, stallMillis, TimeUnit.MILLISECONDS);
    return call.whenComplete((result, failure) -> timer.cancel(false));
  }

  private void stall() {
    hasStalled = true;
    onStall.run();
  }
}
