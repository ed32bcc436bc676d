package dev.mesh.node;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Lets frequent callers share the result of a costly read. A caller never gets the result of a read
 * that began more than {@code maxAge} before its call. The next read begins at half that age, so
 * that callers need not wait for it. Thread-safe.
 */
final class SharedReading<T> {
  private record Read<T>(Object circumstances, long startNanos, CompletableFuture<T> result) {}

  private final long maxAgeNanos;
  private final LongSupplier nanoClock;
  private Read<T> latest; // null before the first call
  private Read<T> previous;

  SharedReading(Duration maxAge, LongSupplier nanoClock) {
    this.maxAgeNanos = maxAge.toNanos();
    this.nanoClock = nanoClock;
  }

  /**
   * Returns a recent result, and begins a read if one is due.
   *
   * @param circumstances the known facts on which the result depends. Only calls with equal
   *     circumstances share a result
   * @param read begins a read without blocking
   */
  synchronized CompletionStage<T> get(Object circumstances, Supplier<CompletionStage<T>> read) {
    long nowNanos = nanoClock.getAsLong();
    if (!fits(latest, circumstances, nowNanos - maxAgeNanos / 2)) {
      previous = latest;
      latest = new Read<>(circumstances, nowNanos, read.get().toCompletableFuture());
    }
    boolean usesPrevious =
        !latest.result().isDone() && fits(previous, circumstances, nowNanos - maxAgeNanos);
    return (usesPrevious ? previous : latest).result().copy();
  }

  private boolean fits(Read<T> read, Object circumstances, long earliestNanos) {
    return read != null
        && read.startNanos() - earliestNanos >= 0
        && read.circumstances().equals(circumstances);
  }
}
