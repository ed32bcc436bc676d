package dev.mesh.protocols.tasks.values;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.EntryKind.Author;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import java.util.List;
import java.util.stream.Stream;

/**
 * Stores a result or a signal as a large value if its history has no room for it. So less data
 * never fails where more passes. The values that fit stay in the history, which therefore takes at
 * most about twice {@link LedgerBounds#historyBytes} for each author.
 */
public final class Overflow {
  private final CurrentEntry entry;
  private final LedgerBounds bounds;
  private final LargeValues values;

  Overflow(CurrentEntry entry, LedgerBounds bounds, LargeValues values) {
    this.entry = entry;
    this.bounds = bounds;
    this.values = values;
  }

  private boolean isOn() {
    return entry.ledgerHas(Behaviour.OVERFLOW_TO_LARGE_VALUES);
  }

  /**
   * Returns whether a history can take more entries, at least with their values outside.
   *
   * @param count how many entries count against the author's room
   * @param bytes the size of these entries
   * @param added those of them that may have users' values
   */
  public boolean hasRoom(
      History history, Author author, int count, int bytes, List<HistoryEntry> added) {
    if (history.hasRoom(author, count, bytes, bounds)) {
      return true;
    }
    int spare = added.stream().mapToInt(HistoryEntry::spareBytes).sum();
    long large = added.stream().mapToLong(Overflow::bytesOutside).sum();
    return isOn()
        && history.hasRoomBesideValues(author, count, bytes - spare, bounds)
        && history.largeBytes() + large <= bounds.largeBytes();
  }

  private static int bytesOutside(HistoryEntry next) {
    return next.canOverflow() ? next.result().length() : next.largeBytes();
  }

  /**
   * Returns an entry as a history must get it. If its value is stored here, the task must be
   * replaced in the same change, which counts the use.
   *
   * @param besides the size of the entries that come with this one
   */
  public HistoryEntry placed(History history, HistoryEntry next, int besides) {
    if (!next.canOverflow()
        || !isOn()
        || history.hasRoom(next.kind().author(), 0, next.bytes() + besides, bounds)
        || history.has(next.name())
        || history.largeBytes() + (long) next.result().length() > bounds.largeBytes()) {
      return next;
    }
    LargeValue value = LargeValue.of(next.result());
    for (int index = 0; index < value.pieces(); index++) {
      values.add(value.piece(next.result(), index));
    }
    entry.charge(value.length());
    return next.withResult(value.reference());
  }

  /** Returns the forms in which a history may have an entry. */
  public Stream<HistoryEntry> formsOf(HistoryEntry sent) {
    return isOn() && sent.canOverflow() ? Stream.of(sent, sent.asReference()) : Stream.of(sent);
  }
}
