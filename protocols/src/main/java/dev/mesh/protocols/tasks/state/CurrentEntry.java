package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.tasks.ledger.Changes;
import dev.mesh.protocols.tasks.ledger.LedgerId;
import dev.mesh.protocols.tasks.ledger.Stamp;

/** The head of the entry that is being applied, or else of the latest entry. */
final class CurrentEntry {
  Stamp stamp = Stamp.ZERO;
  LedgerId ledger = LedgerId.ONLY;

  /** Whether a leader has stamped the entry, see {@link Changes#beginUnstamped}. */
  boolean isStamped;

  long steady() {
    return stamp.steady();
  }

  long wall() {
    return stamp.wall();
  }
}
