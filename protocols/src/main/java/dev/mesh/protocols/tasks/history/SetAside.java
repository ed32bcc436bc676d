package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The signals whose values do not fit their types. Such a signal keeps its number until the task
 * continues as new. Then it is <i>parked</i>: it leaves the queue, and stays in the history with a
 * {@link Label}. The oldest parked signals give way to later ones, and are counted.
 */
public final class SetAside {
  public static final int MAX_REASON_BYTES = 1024;
  public static final int MAX_PARKED = 100;

  /** Parked signals take at most one in so many parts of the room for signals. */
  private static final int PARTS = 4;

  /**
   * The facts about a signal beside its value.
   *
   * @param sent the entry with its id and its headers
   * @param reason present if the signal is set aside
   */
  public record Label(Optional<HistoryEntry> sent, Optional<String> reason) {
    /** Returns the label of a signal in the queue, or of a parked one. */
    public static Label of(History history, String signal) {
      return history
          .find(EntryKind.LABEL.entry(signal))
          .map(it -> new BinaryReader(it.result()))
          .map(in -> new Label(in.optional(HistoryEntry::readFrom), in.optionalText()))
          .orElseGet(() ->
              new Label(
                  Requests.sentOf(history, signal).flatMap(history::find),
                  history.find(EntryKind.ASIDE.entry(signal)).map(it -> it.result().asUtf8())));
    }

    private Bytes toBytes() {
      return new BinaryWriter(128)
          .optional(sent, HistoryEntry::writeTo)
          .optionalText(reason)
          .done();
    }
  }

  private SetAside() {}

  /** Returns the entries for the signals that stay set aside when a task continues as new. */
  public static List<HistoryEntry> continued(History old, LedgerBounds bounds, long now) {
    List<HistoryEntry> pairs = parked(old);
    int first = pairs.size();
    long bytes = 0;
    long largeBytes = 0;
    int maxEntries = Math.min(2 * MAX_PARKED, bounds.historyEntries() / PARTS);
    while (first > 0 && pairs.size() - first < maxEntries) {
      bytes += pairs.get(first - 2).bytes() + pairs.get(first - 1).bytes();
      largeBytes += pairs.get(first - 1).largeBytes();
      if (bytes > bounds.historyBytes() / PARTS || largeBytes > bounds.largeBytes() / PARTS) {
        break;
      }
      first -= 2;
    }
    List<HistoryEntry> kept = new ArrayList<>(pairs.subList(first, pairs.size()));
    long dropped = dropped(old) + first / 2;
    if (dropped > 0) {
      kept.add(new HistoryEntry(EntryKind.DROPPED, now, Bytes.utf8("" + dropped)));
    }
    return kept;
  }

  /** Returns all signals that are set aside as parked ones, each behind its label. */
  private static List<HistoryEntry> parked(History old) {
    List<HistoryEntry> pairs = new ArrayList<>();
    long number = 0;
    for (HistoryEntry it : old.entries()) {
      String name = it.name();
      if (EntryKind.PARKED.matches(name)) {
        number = Long.parseLong(name.substring(name.lastIndexOf(':') + 1));
      } else if (SignalMarks.isUnread(old, it) && SignalMarks.isAside(old, name)) {
        name = EntryKind.PARKED.entry(EntryNames.signalOf(name) + ":" + ++number);
      } else {
        continue;
      }
      pairs.add(
          new HistoryEntry(
              EntryKind.LABEL.entry(name), it.at(), Label.of(old, it.name()).toBytes()));
      pairs.add(new HistoryEntry(name, it.at(), it.result()));
    }
    return pairs;
  }

  static long dropped(History history) {
    return history
        .find(EntryKind.DROPPED)
        .map(it -> Long.parseLong(it.result().asUtf8()))
        .orElse(0L);
  }

  /** Returns a history in which a signal is no longer unread. All others keep their numbers. */
  public static History cleared(History history, String signal, long now) {
    return EntryKind.PARKED.matches(signal)
        ? history.without(signal).without(EntryKind.LABEL.entry(signal))
        : history.plus(new HistoryEntry(EntryKind.CLEARED.entry(signal), now, Bytes.EMPTY));
  }
}
