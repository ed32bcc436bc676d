package dev.mesh.protocols.tasks.books;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.books.Drafts.Draft;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.values.LargeValues;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Deletes the large values that nothing uses, and refuses references to values that are gone. */
public final class ValueReferences {
  private final LedgerState state;
  private final LedgerClock clock;
  private final Drafts drafts;
  private final LargeValues values;

  /** The values whose deletion is not committed yet. No new reference to them is accepted. */
  private final Set<LargeValue> dropping = new HashSet<>();

  ValueReferences(LedgerState state, LedgerClock clock, Drafts drafts) {
    this.state = state;
    this.clock = clock;
    this.drafts = drafts;
    this.values = state.attachments().values();
  }

  /**
   * Returns why a payload, a result or a signal cannot be accepted: it refers to a value that is
   * not here.
   */
  public Optional<String> refusal(Bytes value) {
    // At level 1 a reference is plain data. A new ledger learns its level only with its first
    // entry.
    return LargeValue.referredBy(value)
        .filter(any -> state.has(Behaviour.LARGE_VALUES) || state.stamp().equals(Stamp.ZERO))
        .filter(it -> dropping.contains(it) || !values.isWhole(it))
        .map(LargeValues::whyMissing);
  }

  /** Deletes some values that nothing uses, and returns whether there were any. */
  boolean dropUnused() {
    List<LargeValue> unused = values.unused(clock.steady(), 1 + state.bounds().lot() / Long.SIZE);
    for (LargeValue value : unused) {
      dropping.add(value);
      Draft draft = drafts.latest((long) value.pieces() * LedgerBounds.TOUCH_BYTES);
      draft.entry.add(new Change.DropValue(value));
      draft.then(verdict -> dropping.remove(value));
    }
    return !unused.isEmpty();
  }
}
