package dev.mesh.cli.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

class ProgressTest {
  private static String text(OptionalInt total, int done, int failed, long seconds) {
    return new Progress(null, total).text(done, failed, Duration.ofSeconds(seconds), 80);
  }

  @Test
  void showsTheRateAndTheTimeLeft() {
    assertEquals(
        "[###############---------------] 500 of 1000, 3 failed, 50/s, 10s left",
        text(OptionalInt.of(1000), 500, 3, 10));
    assertEquals(
        "[##----------------------------] 1 of 12, 0.5/s, 22s left",
        text(OptionalInt.of(12), 1, 0, 2));
  }

  @Test
  void showsOnlyWhatIsKnown() {
    assertEquals("7 done, 3.5/s", text(OptionalInt.empty(), 7, 0, 2));
    assertEquals("[------------------------------] 0 of 9", text(OptionalInt.of(9), 0, 0, 2));
  }

  @Test
  void fitsANarrowTerminal() {
    Progress progress = new Progress(null, OptionalInt.of(12));
    Duration time = Duration.ofSeconds(2);
    assertEquals("[######------] 6 of 12, 3.0/s, 2s left", progress.text(6, 0, time, 39));
    assertEquals("6 of 12, 3.0/s, 2s left", progress.text(6, 0, time, 30));
    assertEquals("6 of 12", progress.text(6, 0, time, 8));
  }
}
