package dev.mesh.task.schedule.rules;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.task.InvalidTaskException;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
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

  /** Checks the times that follow {@code start}, all in 2027 and in UTC. */
  private static void assertTimes(String when, String zone, String start, String expected) {
    List<String> found = new ArrayList<>();
    Instant time = Instant.parse("2027-" + start + ":00Z");
    while (String.join(" ", found).length() < expected.length()) {
      time = after(when, zone, time.toString()).orElseThrow();
      found.add(time.toString().substring(5, 16));
    }
    assertEquals(expected, String.join(" ", found));
  }

  /** Berlin changes its clocks at 01:00 UTC on 28 March and on 31 October 2027. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          30 2 * * *     | 03-26T12:00 | 03-27T01:30 03-28T01:00 03-29T00:30
          0,30 2,3 * * * | 03-27T12:00 | 03-28T01:00 03-28T01:30 03-29T00:00
          */30 * * * *   | 03-28T00:00 | 03-28T00:30 03-28T01:00 03-28T01:30
          30 2 * * *     | 10-30T12:00 | 10-31T00:30 11-01T01:30
          30 2 * * *     | 10-31T01:10 | 11-01T01:30
          */30 2,3 * * * | 10-30T12:00 | 10-31T00:00 10-31T00:30 10-31T02:00
          */30 * * * *   | 10-30T23:45 | 10-31T00:00 10-31T00:30 10-31T01:00 10-31T01:30 10-31T02:00
          every 1d       | 03-27T12:00 | 03-27T23:00 03-28T22:00
          every 48h      | 10-28T12:00 | 10-28T22:00 10-30T22:00 11-01T23:00
          every 12h      | 03-27T11:00 | 03-27T12:00 03-28T00:00 03-28T12:00
          """)
  void followsTheChangesOfSummerTime(String when, String start, String expected) {
    assertTimes(when, "Europe/Berlin", start, expected);
  }

  /** The first of January 2027 is a Friday. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          @hourly           | 01-01T01:00 01-01T02:00
          @daily            | 01-02T00:00 01-03T00:00
          @Weekly           | 01-03T00:00 01-10T00:00
          @monthly          | 02-01T00:00 03-01T00:00
          */60 * * * *      | 01-01T01:00 01-01T02:00
          5-59/60 * * * *   | 01-01T00:05 01-01T01:05
          0 */24 * * *      | 01-02T00:00 01-03T00:00
          0 9 * * SUN-THU   | 01-03T09:00 01-04T09:00 01-05T09:00 01-06T09:00 01-07T09:00 01-10T09:00
          0 9 * * sun-sat   | 01-01T09:00 01-02T09:00 01-03T09:00 01-04T09:00
          0 9 * * FRI-SUN   | 01-01T09:00 01-02T09:00 01-03T09:00 01-08T09:00
          0 9 * * SUN-SUN   | 01-03T09:00 01-10T09:00
          0 9 13 * MON      | 01-04T09:00 01-11T09:00 01-13T09:00 01-18T09:00
          0 9 */10 * MON    | 01-01T09:00 01-04T09:00 01-11T09:00 01-18T09:00 01-21T09:00
          """)
  void readsTheSpellingsOfACrontab(String when, String expected) {
    assertTimes(when, "UTC", "01-01T00:00", expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"every 99999999d", "0 0 30 2 *"})
  void someTimesNeverCome(String when) {
    assertEquals(Optional.empty(), after(when, "UTC", "2026-01-01T00:00:00Z"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"0 3 * * *", "every 5m"})
  void findsTheLatestOfManyTimes(String when) {
    Times times = Times.parse(when, UTC);
    long due = times.after(Instant.parse("2025-01-01T00:00:00Z").toEpochMilli());
    long now = Instant.parse("2026-01-01T03:00:00Z").toEpochMilli();
    assertEquals(now, times.latest(due, now));
    assertEquals(now, times.latest(now, now + 10_000));
    assertEquals(now, times.after(times.latest(due, now - 1)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "0 3 * *",
        "0 25 * * *",
        "every",
        "every day",
        "every 10ms",
        "@reboot",
        "*/90 * * * *"
      })
  void refusesOtherTexts(String when) {
    assertThrows(InvalidTaskException.class, () -> Times.parse(when, UTC));
  }
}
