package dev.mesh.protocols.tasks.desk;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.books.Drafts;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests when the next entry goes to the log. */
class DraftsTest {
  private final Drafts drafts = new Drafts(new LedgerState(new MemoryRows()));

  private void propose() {
    drafts.latest(0);
    drafts.take(Stamp.ZERO, LedgerId.ONLY);
  }

  @Test
  void anEntryWaitsOnlyWhileARecentOneIsUncommitted() {
    assertTrue(drafts.isDue(0));
    propose();
    assertFalse(drafts.isDue(3_999_999));
    assertTrue(drafts.isDue(4_000_000));
  }

  @Test
  void aFullEntryDoesNotWait() {
    propose();
    drafts.latest(0).entry.add(new Change.Retry("t", 1, "x".repeat(300_000), 0));
    drafts.latest(0);
    assertTrue(drafts.isDue(0));
  }

  @Test
  void atMostEightEntriesAreUncommitted() {
    IntStream.range(0, 8).forEach(i -> propose());
    assertFalse(drafts.isDue(Long.MAX_VALUE));
    drafts.committed(Bytes.EMPTY, fault -> {});
    assertTrue(drafts.isDue(Long.MAX_VALUE));
  }
}
