package dev.mesh.groups.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.GroupId;
import java.util.Set;
import org.junit.jupiter.api.Test;

class GroupPausesTest {
  private static final GroupId ONE = new GroupId(1);
  private static final GroupId TWO = new GroupId(2);

  private final GroupPauses pauses = new GroupPauses(500);

  @Test
  void doublesThePauseAfterEachFailureUpToABound() {
    for (long pause : new long[] {1000, 2000, 4000, 8000, 16_000, 32_000, 64_000, 64_000}) {
      pauses.onFailure(ONE, 10);
      assertEquals(Set.of(ONE), pauses.paused(10 + pause - 1));
      assertEquals(Set.of(), pauses.paused(10 + pause));
    }
    pauses.onSuccess(ONE);
    pauses.onFailure(ONE, 10);
    assertEquals(Set.of(), pauses.paused(1010));
  }

  @Test
  void forbidsAnotherTransferForAWhile() {
    assertTrue(pauses.canTransfer(ONE, 0));
    pauses.onTransfer(ONE, 10);
    assertFalse(pauses.canTransfer(ONE, 509));
    assertTrue(pauses.canTransfer(TWO, 509));
    assertTrue(pauses.canTransfer(ONE, 510));
    assertEquals(Set.of(), pauses.paused(10));
  }
}
