package dev.mesh.client.lock;

import dev.mesh.protocols.clock.OwnClocks;
import dev.mesh.protocols.locks.SessionLease;
import dev.mesh.protocols.locks.SleepClock;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/** The time that uses up a lease, which includes any sleep of the machine. Thread-safe. */
final class LeaseClock {
  private static final SleepClock CLOCK = new SleepClock(LeaseClock::uptimeMillis);

  private LeaseClock() {}

  static synchronized SessionLease.Moment now() {
    long monotonicMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    return CLOCK.momentAt(new OwnClocks(monotonicMillis, System.currentTimeMillis()));
  }

  /** Returns the time since the boot; empty on other systems than Linux. */
  private static OptionalLong uptimeMillis() {
    try (InputStream in = new FileInputStream("/proc/uptime")) {
      String seconds = new String(in.readAllBytes(), StandardCharsets.US_ASCII).split(" ", 2)[0];
      return OptionalLong.of(Math.round(Double.parseDouble(seconds) * 1_000));
    } catch (IOException | NumberFormatException e) {
      return OptionalLong.empty();
    }
  }
}
