package dev.mesh.task.actor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.LedgerStall;
import dev.mesh.protocols.directory.LedgerStall.Cause;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StallWatchTest {
  private static final PeerId SELF = new PeerId("self");

  private long nowMillis;
  private final StallWatch watch = new StallWatch(() -> nowMillis);

  /** Reports waiting work now, and then each second for so long. */
  private void waitFor(int seconds) {
    watch.onWaiting(Cause.NO_ROOM, "full");
    for (int i = 0; i < seconds; i++) {
      nowMillis += 1_000;
      watch.onWaiting(Cause.NO_ROOM, "full");
    }
  }

  private Optional<LedgerStall> stall() {
    return watch.stall(SELF, 3);
  }

  @Test
  void reportsWorkThatHasWaitedFor30SecondsUntilTheLedgerGoesOn() {
    waitFor(29);
    assertEquals(Optional.empty(), stall());

    waitFor(1);
    assertEquals(Optional.of(new LedgerStall(SELF, 3, Cause.NO_ROOM, 30, "full")), stall());

    watch.onProgress();
    waitFor(29);
    assertEquals(Optional.empty(), stall());
  }

  @Test
  void ignoresAnIdleLedgerWhoseLastCallerHasGivenUp() {
    waitFor(15);
    nowMillis += StallWatch.FORGOTTEN_AFTER_MILLIS;
    assertEquals(Optional.empty(), stall());

    nowMillis++;
    waitFor(15);
    assertEquals(Optional.empty(), stall());
  }

  @Test
  void endsAStallWhenNothingWaitsAnyMore() {
    waitFor(30);
    nowMillis += StallWatch.FORGOTTEN_AFTER_MILLIS + 1;

    assertEquals(Optional.empty(), stall());
  }
}
