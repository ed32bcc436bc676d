package dev.mesh.lock;

import dev.mesh.protocols.locks.SessionLease.Moment;
import org.apiguardian.api.API;

/** Reads this machine's monotonic clock and wall clock for a {@code SessionLease}. */
@API(status = API.Status.INTERNAL)
public final class SessionClock {
  private SessionClock() {}

  public static Moment now() {
    return new Moment(System.nanoTime() / 1_000_000, System.currentTimeMillis());
  }
}
