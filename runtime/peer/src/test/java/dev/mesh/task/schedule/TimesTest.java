package dev.mesh.task.schedule;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.InvalidTaskException;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TimesTest {
  private static final ZoneId UTC = ZoneId.of("UTC");

  private static Optional<Instant> after(String when, String zone, String time) {
    return Times.parse(when, ZoneId.of(zone)).after(Instant.parse(time));
  }

  @Test
  void aCronExpressionFollowsItsTimeZone() {
    assertEquals(
        Optional.of(Instant.parse("2026-07-02T01:00:00Z")),
        after("0 3 * * *", "Europe/Berlin", "2026-07-01T02:00:00Z"));
    assertEquals(
        Optional.of(Instant.parse("2026-01-02T02:00:00Z")),
        after("0 3 * * *", "Europe/Berlin", "2026-01-01T02:00:00Z"));
  }

  @Test
  void anIntervalBeginsAtWholeMultiples() {
    assertEquals(
        Optional.of(Instant.parse("2026-01-01T10:05:00Z")),
        after("every 5m", "UTC", "2026-01-01T10:00:00Z"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"0 3 * * *", "every 5m"})
  void findsTheLatestOfManyTimes(String when) {
    Times times = Times.parse(when, UTC);
    Instant due = times.after(Instant.parse("2025-01-01T00:00:00Z")).orElseThrow();
    Instant now = Instant.parse("2026-01-01T03:00:00Z");
    assertEquals(now, times.latest(due, now));
    assertEquals(now, times.latest(now, now.plusSeconds(10)));
    assertTrue(times.latest(due, now.minusSeconds(1)).isBefore(now));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "0 3 * *", "0 25 * * *", "every", "every day", "every 10ms"})
  void refusesOtherTexts(String when) {
    assertThrows(InvalidTaskException.class, () -> Times.parse(when, UTC));
  }
}
