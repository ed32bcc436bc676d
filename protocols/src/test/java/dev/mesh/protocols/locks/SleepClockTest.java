package dev.mesh.protocols.locks;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.clock.OwnClocks;
import java.util.OptionalLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SleepClockTest {
  private static final long WALL = 1_800_000_000_000L;

  private long uptimeMillis = 500_000;

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a jump ahead,               true,   3600000,       0, 8000",
    "a jump back,                true,  -3600000,       0, 8000",
    "a sleep,                    true,      5000,    5000, 3000",
    "a jump ahead without uptime, false,    5000,       0, 3000",
    "a jump back without uptime, false, -3600000,       0, 8000"
  })
  void onlyASleepUsesUpALease(
      String name, boolean knowsUptime, long jumpMillis, long sleptMillis, long remainingMillis) {
    SleepClock clock =
        new SleepClock(() -> knowsUptime ? OptionalLong.of(uptimeMillis) : OptionalLong.empty());
    SessionLease lease = new SessionLease(10_000, clock.momentAt(new OwnClocks(0, WALL)));
    uptimeMillis += 1_000 + sleptMillis;
    OwnClocks later = new OwnClocks(1_000, WALL + 1_000 + jumpMillis);
    assertEquals(remainingMillis, lease.remainingMillis(clock.momentAt(later)));
  }
}
