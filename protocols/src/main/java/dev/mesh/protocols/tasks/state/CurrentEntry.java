package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.ledger.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.LedgerId;
import dev.mesh.protocols.tasks.ledger.Stamp;

/** The head of the entry that is being applied, or else of the latest entry, and its work. */
final class CurrentEntry {
  Stamp stamp = Stamp.ZERO;
  LedgerId ledger = LedgerId.ONLY;

  /** Whether a leader has stamped the entry, see {@link Changes#beginUnstamped}. */
  boolean isStamped;

  /** The highest feature level of any entry so far. */
  int level = 1;

  /** The task that a rule is working on, for the report of a fault; empty text if there is none. */
  String task = "";

  /** The work that is left of the present lot. No replica's heap has an influence on it. */
  private long lotBytes;

  long steady() {
    return stamp.steady();
  }

  long wall() {
    return stamp.wall();
  }

  /** Returns whether the rules of {@link LedgerBounds#LOTS_LEVEL} apply. */
  boolean worksInLots() {
    return isStamped && level >= LedgerBounds.LOTS_LEVEL;
  }

  /** Returns whether the rules of release 0.5 apply. */
  boolean isAtLevel3() {
    return isStamped && level >= Build.LEVEL_3;
  }

  void beginLot(long bytes) {
    lotBytes = bytes;
  }

  boolean hasRoomInLot() {
    return lotBytes > 0;
  }

  void charge(long bytes) {
    lotBytes -= bytes;
  }
}
