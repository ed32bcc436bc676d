package dev.mesh.persistence.store;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReclaimScheduleTest {
  private static final int DAY = 86_400;

  private final ReclaimSchedule schedule = new ReclaimSchedule();

  @BeforeEach
  void searchesOnceAfterTheStart() {
    assertEquals(1, secondsUntilDue(0, 0));
    schedule.onSearched(0, true);
  }

  /** Makes these changes each second, for at most a day. */
  private int secondsUntilDue(long puts, long deletions) {
    int seconds = 0;
    do {
      schedule.advance(SECONDS.toNanos(1), puts, deletions);
      seconds++;
    } while (!schedule.isDue() && seconds < DAY);
    return seconds;
  }

  @Test
  void leavesAnIdleKeyspaceAlone() {
    assertEquals(DAY, secondsUntilDue(0, 0));
  }

  @Test
  void searchesSoonAfterDeletions() {
    schedule.advance(SECONDS.toNanos(1), 0, 1000);
    assertEquals(1, secondsUntilDue(1, 0));
  }

  @Test
  void searchesABusyKeyspaceRarely() {
    assertEquals(300, secondsUntilDue(1000, 1));
    schedule.onSearched(0, true);
    assertEquals(3600, secondsUntilDue(1000, 0));
  }

  @Test
  void pausesAfterLongWork() {
    schedule.onSearched(SECONDS.toNanos(65), false);
    int pause = secondsUntilDue(0, 0);
    assertTrue(pause >= 200 * 60 && pause < DAY, pause + " s");
  }
}
