package dev.mesh.task.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class LeaseMarginsTest {
  private static final Duration LEASE = Duration.ofSeconds(30);

  private final LeaseMargins margins = new LeaseMargins();

  @Test
  void addsATenthToTheLeaseAndAtMostASecond() {
    assertEquals(Duration.ofMillis(1_100), LeaseMargins.timeoutFor(Duration.ofSeconds(1)));
    assertEquals(Duration.ofSeconds(31), LeaseMargins.timeoutFor(LEASE));
  }

  @Test
  void needsACommitOnceTheMarginIsUsedUp() {
    margins.add("s", LEASE, 5_000);
    assertTrue(margins.hasMargin("s", 5_999));
    assertFalse(margins.hasMargin("s", 6_000));
    assertFalse(margins.hasMargin("the program's own", 0));
  }

  @Test
  void forgetsTheOldestOfManySessions() {
    for (int i = 0; i <= 4_096; i++) {
      margins.add("s" + i, LEASE, 0);
    }
    assertFalse(margins.hasMargin("s0", 0));
    assertTrue(margins.hasMargin("s1", 0));
  }

  @Test
  void oneRenewalStandsForThoseOfTheNextMoment() {
    LeaseMargins renewals = new LeaseMargins();
    renewals.renewed("own", 1_000);
    assertTrue(renewals.hasMargin("own", 1_099));
    assertFalse(renewals.hasMargin("own", 1_100));
  }
}
