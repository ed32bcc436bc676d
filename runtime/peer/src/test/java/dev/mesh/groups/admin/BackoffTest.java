package dev.mesh.groups.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.GroupId;
import java.util.Set;
import org.junit.jupiter.api.Test;

class BackoffTest {
  private static final GroupId ONE = new GroupId(1);
  private static final GroupId TWO = new GroupId(2);

  private final Backoff backoff = new Backoff(500);

  @Test
  void doublesThePauseAfterEachFailureUpToABound() {
    for (long pause : new long[] {1000, 2000, 4000, 8000, 16_000, 32_000, 64_000, 64_000}) {
      backoff.onFailure(ONE, 10);
      assertEquals(Set.of(ONE), backoff.paused(10 + pause - 1));
      assertEquals(Set.of(), backoff.paused(10 + pause));
    }
    backoff.onSuccess(ONE);
    backoff.onFailure(ONE, 10);
    assertEquals(Set.of(), backoff.paused(1010));
  }

  @Test
  void forbidsAnotherTransferForAWhile() {
    assertTrue(backoff.canTransfer(ONE, 0));
    backoff.onTransfer(ONE, 10);
    assertFalse(backoff.canTransfer(ONE, 509));
    assertTrue(backoff.canTransfer(TWO, 509));
    assertTrue(backoff.canTransfer(ONE, 510));
    assertEquals(Set.of(), backoff.paused(10));
  }
}
