package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.Bytes;
import java.util.ArrayList;
import java.util.List;

/**
 * The places in a history at which the signals of its {@link SignalBacklog} have arrived. Races are
 * decided by positions, so each signal enters the history at that place.
 *
 * <p>A mark {@code arrival:ROW:N} says that the rows from {@code ROW} on have come after it.
 * Earlier rows belong behind the last signal in front of that mark. {@code N} only keeps the names
 * apart.
 */
public final class Arrivals {
  private Arrivals() {}

  /** Returns a history that is ready for a new signal, inside or outside. */
  public static History marked(History history, boolean staysOutside) {
    List<HistoryEntry> all = history.entries();
    if (staysOutside && isMark(all.get(all.size() - 1))) {
      return history;
    }
    SignalBacklog backlog = SignalBacklog.of(history);
    long row = backlog.first() + backlog.size();
    return history.plus(
        new HistoryEntry(EntryKind.ARRIVAL.entry(row + ":" + all.size()), 0, Bytes.EMPTY));
  }

  /**
   * Moves the signals at the end of a history to their places, and drops the marks that they pass.
   *
   * @param from the position of the first one's id
   * @param firstRow the row that the first one has had
   */
  public static History placed(History history, int from, long firstRow) {
    List<HistoryEntry> all = history.entries();
    List<HistoryEntry> old = all.subList(0, from);
    int mark = nextMark(old, 0);
    int copied = mark;
    while (copied > 0 && !old.get(copied - 1).isSignal()) {
      copied--;
    }
    List<HistoryEntry> next = new ArrayList<>(old.subList(0, copied));
    long row = firstRow;
    for (int pair = from; pair < all.size(); pair += 2, row++) {
      while (mark < from && rowOf(old.get(mark)) <= row) {
        next.addAll(old.subList(copied, mark));
        copied = mark + 1;
        mark = nextMark(old, copied);
      }
      next.addAll(all.subList(pair, pair + 2));
    }
    next.addAll(old.subList(copied, from));
    return new History(next, history.awaits(), history.until());
  }

  /** Returns whether a signal waits in the history that is younger than one of the backlog. */
  public static boolean hasLaterSignal(History history) {
    List<HistoryEntry> all = history.entries();
    return !SignalBacklog.of(history).isEmpty()
        && all.subList(nextMark(all, 0), all.size()).stream()
            .anyMatch(it -> it.isSignal() && SignalMarks.isWaiting(history, it.name()));
  }

  private static int nextMark(List<HistoryEntry> entries, int from) {
    int position = from;
    while (position < entries.size() && !isMark(entries.get(position))) {
      position++;
    }
    return position;
  }

  private static boolean isMark(HistoryEntry entry) {
    return EntryKind.ARRIVAL.matches(entry.name());
  }

  private static long rowOf(HistoryEntry mark) {
    String subject = EntryKind.ARRIVAL.subjectOf(mark.name());
    return Long.parseLong(subject.substring(0, subject.indexOf(':')));
  }
}
