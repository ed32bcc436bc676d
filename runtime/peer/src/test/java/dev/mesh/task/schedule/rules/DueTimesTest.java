package dev.mesh.task.schedule.rules;

import static dev.mesh.task.schedule.rules.ShardModel.HOUR;
import static dev.mesh.task.schedule.rules.ShardModel.MINUTE;
import static dev.mesh.task.schedule.rules.ShardModel.SECOND;
import static dev.mesh.task.schedule.rules.ShardModel.START;
import static dev.mesh.task.schedule.rules.ShardModel.definition;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.TasksException;
import dev.mesh.task.schedule.rules.Definition.Missed;
import dev.mesh.task.schedule.rules.Run.Outcome;
import dev.mesh.task.schedule.rules.Submissions.Attempt;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class DueTimesTest {
  private final ShardModel shard = new ShardModel();

  private void put(String when, Missed missed) {
    shard.put("s", definition(when, missed, false, "job"));
  }

  /** Runs for a time, and returns the seconds since the start for which tasks were submitted. */
  private List<Long> runFor(long millis) {
    return shard.runFor(millis).stream().map(it -> (it.run().time() - START) / SECOND).toList();
  }

  private List<Outcome> outcomes() {
    return shard.table.find("s").orElseThrow().runs().stream().map(Run::outcome).toList();
  }

  @ParameterizedTest
  @EnumSource
  void timesWithinTheGraceAreLateAndNotMissed(Missed missed) {
    put("every 20s", missed);
    shard.elapsed = 80 * SECOND;
    shard.restart();
    assertEquals(List.of(20L, 40L, 60L, 80L), runFor(0));
  }

  @ParameterizedTest
  @CsvSource({
    "LATEST, '[10800]', '[SUBMITTED, MISSED]'",
    "ALL, '[3600, 7200, 10800]', '[SUBMITTED, SUBMITTED, SUBMITTED]'",
    "NONE, '[]', '[MISSED]'"
  })
  void missedTimesFollowTheirRule(Missed missed, String times, String outcomes) {
    put("@hourly", missed);
    shard.elapsed = 3 * HOUR + 30 * MINUTE;
    assertEquals(times, runFor(0).toString());
    assertEquals(outcomes, outcomes().toString());
    assertEquals(START + 4 * HOUR, shard.table.nextDue());
  }

  @Test
  void runsDoNotOverlapWhileMissedTimesAreMadeUp() {
    shard.put("s", definition("@hourly", Missed.ALL, true, "job"));
    shard.elapsed = 3 * HOUR;
    assertEquals(List.of(3600L), runFor(0));
    assertEquals(List.of(Outcome.SKIPPED, Outcome.SKIPPED, Outcome.SUBMITTED), outcomes());
    shard.openTasks.clear();
    shard.elapsed = 4 * HOUR;
    assertEquals(List.of(14400L), runFor(0));
  }

  @Test
  void aRunThatHasBegunKeepsItsDefinition() {
    shard.put("s", definition("every 10s", Missed.ALL, false, "old"));
    shard.elapsed = 10 * SECOND;
    shard.tick();
    shard.put("s", definition("every 15s", Missed.ALL, false, "new"));
    shard.snapshot();
    shard.restart();
    assertEquals(
        List.of("old", "new"),
        shard.runFor(10 * SECOND).stream().map(it -> it.definition().job().asUtf8()).toList());
  }

  @Test
  void aChangeOfTheTimesKeepsTheTimeThatIsDue() {
    put("every 10s", Missed.LATEST);
    shard.elapsed = 11 * SECOND;
    put("every 15s", Missed.LATEST);
    assertEquals(List.of(10L, 15L), runFor(10 * SECOND));
  }

  @Test
  void aPauseLeavesOutItsTimesAndOutlastsAChange() {
    put("every 10s", Missed.ALL);
    shard.persist(Changes.pause(shard.table, "s", true, START));
    put("every 5s", Missed.ALL);
    assertEquals(List.of(), runFor(21 * SECOND));
    shard.persist(Changes.pause(shard.table, "s", false, shard.clock().now()));
    assertEquals(List.of(25L, 30L), runFor(10 * SECOND));
  }

  /** 0.2 ran an interval of whole days at its multiples in UTC, whatever the zone. */
  @ParameterizedTest
  @CsvSource({"America/New_York, 1", "Europe/Berlin, 1", "Asia/Tokyo, 2", "Pacific/Kiritimati, 2"})
  void anAdoptedIntervalKeepsItsTimes(String zone, int days) {
    long interval = days * 24L * HOUR;
    Definition stored =
        new Definition("every %dh".formatted(24 * days), zone, Missed.LATEST, false, Bytes.EMPTY);
    shard.persist(
        List.of(
            Changes.adopt("s", stored, Optional.of(START + interval), Optional.empty(), START)));
    shard.put("s", stored); // as an application does at each start
    assertEquals(List.of(interval, 2 * interval), runHourlyUntil(2 * interval + HOUR));

    shard.persist(Changes.pause(shard.table, "s", true, shard.clock().now()));
    shard.persist(Changes.pause(shard.table, "s", false, shard.clock().now()));
    shard.elapsed = 5 * interval - HOUR;
    shard.restart();
    assertEquals(List.of(4 * interval, 5 * interval), runHourlyUntil(6 * interval - HOUR));
  }

  @Test
  void aNewIntervalOfDaysRunsAtMidnightInItsZone() {
    shard.put("s", new Definition("every 24h", "America/New_York", Missed.ALL, false, Bytes.EMPTY));
    assertEquals(List.of(5 * HOUR, 29 * HOUR), runHourlyUntil(48 * HOUR));
  }

  /** Returns the milliseconds since the start for which tasks were submitted. */
  private List<Long> runHourlyUntil(long end) {
    List<Long> times = new ArrayList<>();
    for (; shard.elapsed <= end; shard.elapsed += HOUR) {
      runFor(0).forEach(second -> times.add(second * SECOND));
    }
    return times;
  }

  @Test
  void aFullTableRefusesToGrow() {
    Definition large = definition("@daily", Missed.ALL, false, "x".repeat(6 << 20));
    for (String name : List.of("a", "b")) {
      Changes.put(shard.table, name, large, shard.clock()).forEach(shard.table::apply);
    }
    assertThrows(TasksException.class, () -> Changes.put(shard.table, "c", large, shard.clock()));
  }

  @ParameterizedTest
  @CsvSource({"3600", "-3600"})
  void aClockThatIsWrongForSecondsChangesNothing(long errorSeconds) {
    put("every 5s", Missed.ALL);
    shard.clockError = errorSeconds * SECOND;
    assertEquals(List.of(5L, 10L, 15L), runFor(15 * SECOND));
    shard.clockError = 0;
    assertEquals(List.of(20L, 25L), runFor(10 * SECOND));
  }

  @ParameterizedTest
  @EnumSource
  void aScheduleGoesOnWhenTheClockIsRightAgain(Missed missed) {
    put("every 10s", missed);
    for (long error : List.of(2 * MINUTE, HOUR, -HOUR, 9_000 * HOUR, -9_000 * HOUR)) {
      shard.clockError = error;
      shard.runFor(5 * MINUTE);
      shard.clockError = 0;
      long now = shard.elapsed / SECOND;
      List<Long> times = runFor(30 * SECOND);
      assertEquals(
          List.of(now + 10, now + 20, now + 30), times.stream().filter(it -> it != now).toList());
    }
  }

  @Test
  void aRestartWithAClockAheadDoesNotUseUpTheTimes() {
    put("every 1m", Missed.ALL);
    shard.clockError = HOUR;
    shard.restart();
    assertEquals(60, runFor(0).size());
    shard.clockError = 0;
    shard.elapsed = 40 * SECOND;
    shard.restart();
    List<Attempt> again = shard.runFor(MINUTE);
    assertEquals(
        List.of("s:2026-01-01T00:01:00Z:again-1"),
        again.stream().map(it -> it.run().taskId("s")).toList());
  }

  @Test
  void aRestartWithAClockBehindCausesNoBurstLater() {
    put("every 1m", Missed.ALL);
    shard.clockError = -9_000 * HOUR;
    shard.restart();
    shard.runFor(30 * SECOND);
    shard.clockError = 0;
    shard.restart();
    assertEquals(List.of(60L), runFor(MINUTE));
  }

  @Test
  void aTimeThatPassesWhileTheClockIsCorrectedStillRuns() {
    shard.clockError = HOUR;
    put("5 0 * * *", Missed.NONE);
    shard.runFor(5 * MINUTE - 10 * SECOND);
    shard.clockError = 0;
    assertEquals(List.of(300L), runFor(MINUTE));
  }

  @Test
  void aDailyTimeDoesNotRunTwiceWhenTheClockGoesBackOverIt() {
    put("5 0 * * *", Missed.LATEST);
    assertEquals(List.of(300L), runFor(10 * MINUTE));
    shard.clockError = -10 * MINUTE;
    assertEquals(List.of(), runFor(10 * MINUTE));
  }
}
