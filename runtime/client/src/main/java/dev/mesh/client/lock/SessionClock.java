package dev.mesh.client.lock;

import dev.mesh.protocols.clock.OwnClocks;
import dev.mesh.protocols.locks.SessionLease.Moment;
import dev.mesh.protocols.locks.SleepClock;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.OptionalLong;
import org.apiguardian.api.API;

/** Reads this machine's clocks for a {@code SessionLease}. */
@API(status = API.Status.INTERNAL)
public final class SessionClock {
  private static final SleepClock CLOCK = new SleepClock(SessionClock::uptimeMillis);

  private SessionClock() {}

  public static synchronized Moment now() {
    long monotonicMillis = Math.floorDiv(System.nanoTime(), 1_000_000);
    return CLOCK.momentAt(new OwnClocks(monotonicMillis, System.currentTimeMillis()));
  }

  /** Reads Linux's time since the boot, which includes sleep; empty on other systems. */
  private static OptionalLong uptimeMillis() {
    try (InputStream in = new FileInputStream("/proc/uptime")) {
      String seconds = new String(in.readAllBytes(), StandardCharsets.US_ASCII).split(" ", 2)[0];
      return OptionalLong.of(Math.round(Double.parseDouble(seconds) * 1_000));
    } catch (IOException | NumberFormatException e) {
      return OptionalLong.empty();
    }
  }
}
