package dev.mesh.protocols.tasks.ended;

import dev.mesh.protocols.tasks.spec.IdHash;
import java.util.BitSet;

/**
 * A subset of the ids on the pages of a ledger. It takes one bit for each slot of the ledger's
 * index, however many ids are offered. The ledger must not change while the marks are in use.
 */
public final class IdMarks {
  private final EndedIndex index;
  private final BitSet slots = new BitSet();

  IdMarks(EndedIndex index) {
    this.index = index;
  }

  /** Marks an id, if a page has it. */
  public void mark(IdHash id) {
    if (index.get(id) != EndedIndex.UNKNOWN) {
      slots.set(index.slotOf(id));
    }
  }

  public boolean isMarked(IdHash id) {
    return slots.get(index.slotOf(id));
  }
}
