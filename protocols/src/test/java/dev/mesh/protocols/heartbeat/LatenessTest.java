package dev.mesh.protocols.heartbeat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class LatenessTest {
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;

  private final Lateness link = new Lateness();
  private long nowNanos;

  /** Sends a ping each second, and answers them after these times in turn. */
  private void exchange(int pings, long... roundTripsMillis) {
    for (int i = 0; i < pings; i++) {
      link.markPinged(nowNanos);
      link.markAnswer(nowNanos, nowNanos + roundTripsMillis[i % roundTripsMillis.length] * MILLI);
      nowNanos += SECOND;
    }
  }

  @Test
  void findsALongLinkSteady() {
    exchange(100, 700, 800);
    assertEquals(0, link.grade());
    assertFalse(link.needsPing(nowNanos));
  }

  @Test
  void forgivesOneLateAnswerInFive() {
    exchange(100, 70, 70, 70, 70, 400);
    assertEquals(0, link.grade());
  }

  @Test
  void givesALossyLinkTheWorstGradeAndTakesItBackStepByStep() {
    exchange(40, 70, 400);
    assertEquals(LinkReport.WORST_GRADE, link.grade());
    assertTrue(link.needsPing(nowNanos));
    exchange(15, 70);
    assertEquals(3, link.grade());
    exchange(1, 70);
    assertEquals(2, link.grade());
    exchange(16, 70);
    assertEquals(0, link.grade());
  }

  @Test
  void givesOneLongSilenceOneGrade() {
    exchange(2, 70);
    for (int second = 0; second < 600; second++) {
      link.markPinged(nowNanos);
      nowNanos += SECOND;
      link.tick(nowNanos);
    }
    assertEquals(1, link.grade());
    assertFalse(link.needsPing(nowNanos), "a dead peer costs no further pings");
  }

  @Test
  void getsUsedToALongerRoute() {
    exchange(10, 70);
    exchange(10, 900);
    assertEquals(LinkReport.WORST_GRADE, link.grade());
    exchange(100, 900);
    assertEquals(0, link.grade());
  }

  @Test
  void blamesTheLinkNeitherForAnOwnPauseNorForAPeerThatHasMoved() {
    exchange(2, 70);
    link.markPinged(nowNanos);
    link.excusePause();
    nowNanos += 10 * SECOND;
    link.tick(nowNanos);
    link.markRestart();
    exchange(5, 900);
    assertFalse(link.needsPing(nowNanos));
  }
}
