package dev.mesh.task.actor;

import dev.mesh.groups.link.EventLoop;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * A timer of the event loop that rings at the earliest of the times that it was set to. It forgets
 * the later times, so its owner sets it again after each ring. Used only on the event loop.
 */
final class Alarm {
  /** The loop's timers are no finer than this. */
  private static final long PRECISION_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final Runnable ring;

  /** By {@link System#nanoTime}. */
  private OptionalLong ringsAt = OptionalLong.empty();

  Alarm(Runnable ring) {
    this.ring = ring;
  }

  void ringWithin(long nanos) {
    long at = System.nanoTime() + nanos;
    if (ringsAt.isEmpty() || ringsAt.getAsLong() - at > PRECISION_NANOS) {
      ringsAt = OptionalLong.of(at);
      EventLoop.current().schedule(() -> ringIfSetTo(at), nanos);
    }
  }

  private void ringIfSetTo(long at) {
    if (ringsAt.equals(OptionalLong.of(at))) {
      ringsAt = OptionalLong.empty();
      ring.run();
    }
  }
}
