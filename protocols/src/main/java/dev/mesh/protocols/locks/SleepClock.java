package dev.mesh.protocols.locks;

import dev.mesh.protocols.clock.OwnClocks;
import dev.mesh.protocols.locks.SessionLease.Moment;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * Tells a sleep of the machine from a jump of its wall clock. In both cases the wall clock runs
 * ahead of the monotonic clock, but only a sleep uses up a {@link SessionLease}. The uptime of the
 * system decides. Where it is unknown, each jump counts as a sleep, which is the safe side. Not
 * thread-safe.
 */
public final class SleepClock {
  /** The uptime is read again once the wall clock has moved by more than this. */
  private static final long NOTICED_MILLIS = 50;

  private final Supplier<OptionalLong> uptimeMillis;

  /** The wall clock minus the monotonic clock, when the uptime was last read. */
  private OptionalLong wallOffsetMillis = OptionalLong.empty();

  private long sleepOffsetMillis;

  /**
   * @param uptimeMillis returns the time since the boot, including sleep; empty if it is unknown
   */
  public SleepClock(Supplier<OptionalLong> uptimeMillis) {
    this.uptimeMillis = uptimeMillis;
  }

  public Moment momentAt(OwnClocks now) {
    if (wallOffsetMillis.isEmpty()
        || Math.abs(now.offsetMillis() - wallOffsetMillis.getAsLong()) > NOTICED_MILLIS) {
      wallOffsetMillis = OptionalLong.of(now.offsetMillis());
      sleepOffsetMillis = uptimeMillis.get().orElse(now.wallMillis()) - now.monotonicMillis();
    }
    return new Moment(now.monotonicMillis(), now.monotonicMillis() + sleepOffsetMillis);
  }
}
