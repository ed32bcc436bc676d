package dev.mesh.task.schedule.rules;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.schedule.rules.Run.Outcome;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LateScheduleTest {
  private static final long LATE = LateSchedule.GRACE_MILLIS;
  private static final Entry NEW =
      Entry.of(
          "s",
          new Definition("@hourly", "UTC", Definition.Missed.NONE, true, Bytes.EMPTY),
          Cursor.startingAt(0, 0));

  private static Run run(long time, Outcome outcome) {
    return new Run(time, "", outcome, "");
  }

  private static Optional<Run> lateRun(Entry entry, long now) {
    return LateSchedule.of(entry, now).map(LateSchedule::run);
  }

  @Test
  void aPendingRunIsLateAfterTheGrace() {
    Entry entry = NEW.begin(run(0, Outcome.PENDING));
    assertEquals(Optional.empty(), lateRun(entry, LATE - 1));
    assertEquals(Optional.of(run(0, Outcome.PENDING)), lateRun(entry, LATE));
    assertEquals(Optional.empty(), lateRun(entry.withPaused(true), LATE));
  }

  @Test
  void aRefusedOrMissedRunCountsUntilTheNextTask() {
    for (Outcome outcome : new Outcome[] {Outcome.REFUSED, Outcome.MISSED}) {
      Entry entry = NEW.end(run(0, outcome));
      assertEquals(Optional.of(run(0, outcome)), lateRun(entry, 1));
      assertEquals(Optional.empty(), lateRun(entry.end(run(1, Outcome.SUBMITTED)), LATE));
    }
  }

  @Test
  void skippedRunsCountFromTheFirstOfThem() {
    Entry entry = NEW.end(run(-1, Outcome.SUBMITTED));
    assertEquals(
        Optional.empty(), lateRun(entry.end(new Run(0, Run.MANUAL, Outcome.SKIPPED, "")), LATE));
    for (int time = 0; time < Entry.KEPT_RUNS - 1; time++) {
      entry = entry.end(run(time, Outcome.SKIPPED));
    }
    Optional<Run> first = Optional.of(run(0, Outcome.SKIPPED));
    assertEquals(Optional.empty(), lateRun(entry, LATE - 1));
    assertEquals(first, lateRun(entry, LATE));
    assertEquals(first, lateRun(entry.end(run(10, Outcome.SKIPPED)), 10));
  }
}
