package dev.mesh.http.wire;

import java.util.concurrent.atomic.AtomicLong;

/** A bounded amount that all requests share, such as bytes of memory. Thread-safe. */
final class Quota {
  private final long total;
  private final AtomicLong used = new AtomicLong();

  Quota(long total) {
    this.total = total;
  }

  long total() {
    return total;
  }

  /** Takes {@code amount} if that much is left, and returns whether it was. */
  boolean tryTake(long amount) {
    long before;
    do {
      before = used.get();
      if (before + amount > total) {
        return false;
      }
    } while (!used.compareAndSet(before, before + amount));
    return true;
  }

  /** Takes {@code amount} even beyond the total, for memory that is in use already. */
  void take(long amount) {
    used.addAndGet(amount);
  }

  void release(long amount) {
    used.addAndGet(-amount);
  }
}
