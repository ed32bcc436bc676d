package dev.mesh.task.actor;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.LedgerStall;
import dev.mesh.protocols.directory.LedgerStall.Cause;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Notices that work waits for one ledger, and that the ledger makes no progress. It has no timer:
 * the owner reports waiting work every few seconds, as long as there is any. One thread reports,
 * and any thread may read.
 */
final class StallWatch {
  /** Work must wait this long before the ledger counts as stalled. */
  static final long STALLED_AFTER_MILLIS = 30_000;

  /** Without a report for this long, no work waits any more. */
  static final long FORGOTTEN_AFTER_MILLIS = 20_000;

  private record Wait(long firstMillis, long lastMillis, Cause cause, String detail) {
    boolean isForgotten(long nowMillis) {
      return nowMillis - lastMillis > FORGOTTEN_AFTER_MILLIS;
    }
  }

  private final LongSupplier millis;
  private volatile Optional<Wait> wait = Optional.empty();

  StallWatch(LongSupplier millis) {
    this.millis = millis;
  }

  void onWaiting(Cause cause, String detail) {
    long now = millis.getAsLong();
    long first = wait.filter(it -> !it.isForgotten(now)).map(Wait::firstMillis).orElse(now);
    wait = Optional.of(new Wait(first, now, cause, detail));
  }

  void onProgress() {
    if (wait.isPresent()) {
      wait = Optional.empty();
    }
  }

  Optional<LedgerStall> stall(PeerId self, int ledger) {
    long now = millis.getAsLong();
    return wait.filter(it ->
            !it.isForgotten(now) && it.lastMillis() - it.firstMillis() >= STALLED_AFTER_MILLIS)
        .map(it ->
            new LedgerStall(
                self,
                ledger,
                it.cause(),
                TimeUnit.MILLISECONDS.toSeconds(now - it.firstMillis()),
                it.detail()));
  }
}
