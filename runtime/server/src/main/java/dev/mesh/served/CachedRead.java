package dev.mesh.served;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * A cache for the result of a costly read. A caller never gets the result of a read that began more
 * than {@code maxAge} before its call. The next read begins at half that age, so that callers need
 * not wait for it. Thread-safe.
 */
final class CachedRead<T> {
  private record Read<T>(Object key, long startNanos, CompletableFuture<T> result) {}

  private final long maxAgeNanos;
  private final LongSupplier nanoClock;
  private Read<T> latest; // null before the first call
  private Read<T> previous;

  CachedRead(Duration maxAge, LongSupplier nanoClock) {
    this.maxAgeNanos = maxAge.toNanos();
    this.nanoClock = nanoClock;
  }

  /**
   * Returns a recent result, and begins a read if one is due.
   *
   * @param key the known facts on which the result depends. Only calls with equal keys share a
   *     result
   * @param read begins a read without blocking
   */
  synchronized CompletionStage<T> get(Object key, Supplier<CompletionStage<T>> read) {
    long nowNanos = nanoClock.getAsLong();
    if (!isFresh(latest, key, nowNanos - maxAgeNanos / 2)) {
      previous = latest;
      latest = new Read<>(key, nowNanos, read.get().toCompletableFuture());
    }
    boolean usesPrevious =
        !latest.result().isDone() && isFresh(previous, key, nowNanos - maxAgeNanos);
    return (usesPrevious ? previous : latest).result().copy();
  }

  private boolean isFresh(Read<T> read, Object key, long earliestNanos) {
    return read != null && read.startNanos() - earliestNanos >= 0 && read.key().equals(key);
  }
}
