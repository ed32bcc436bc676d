package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The signals of a task that no handler has taken, as users see them.
 *
 * @param count how many there are
 * @param dropped how many further ones were set aside and are no longer kept, see {@link SetAside}
 * @param items at most {@value #MAX_ITEMS}, oldest first. The first signal of each name is chosen
 *     first, and then those that are set aside
 * @param isExact whether they are of an exact task, which long previews do not show
 */
public record Unread(int count, long dropped, List<Item> items, boolean isExact) {
  public static final int MAX_ITEMS = 20;
  public static final Unread NONE = new Unread(0, 0, List.of(), false);

  /** An ended task counts its untaken signals for so many names, and the others together. */
  private static final int MAX_UNTAKEN_NAMES = 20;

  /**
   * An unread signal.
   *
   * @param entry the name of its entry, which a repair takes
   * @param id the id that its sender has chosen
   * @param at its time, in wall clock milliseconds
   * @param reason present if the signal is set aside
   */
  public record Item(
      String entry, String name, Optional<String> id, long at, Optional<String> reason) {
    private static Item of(History history, HistoryEntry signal) {
      SetAside.Label label = SetAside.Label.of(history, signal.name());
      return new Item(
          signal.name(),
          EntryNames.signalOf(signal.name()),
          label
              .sent()
              .map(it -> EntryNames.signalIdOf(it.name()))
              .filter(it -> !EntryNames.isDelivery(it)),
          signal.at(),
          label.reason());
    }

    private void writeTo(BinaryWriter out) {
      out.text(entry).text(name).optionalText(id).i64(at).optionalText(reason);
    }

    private static Item readFrom(BinaryReader in) {
      return new Item(in.text(), in.text(), in.optionalText(), in.i64(), in.optionalText());
    }
  }

  /** Finds the unread signals in a whole history. */
  public static Unread of(History history) {
    if (!history.hasSignals()) {
      return NONE;
    }
    List<HistoryEntry> all = signalsIn(history);
    Map<String, HistoryEntry> firsts = new LinkedHashMap<>();
    all.forEach(it -> firsts.putIfAbsent(EntryNames.signalOf(it.name()), it));
    Stream<HistoryEntry> aside =
        all.stream().filter(it -> !it.isSignal() || SignalMarks.isAside(history, it.name()));
    List<Item> items =
        Stream.concat(Stream.concat(firsts.values().stream(), aside), all.stream())
            .mapToInt(it -> history.positionOf(it.name()))
            .distinct()
            .limit(MAX_ITEMS)
            .sorted()
            .mapToObj(it -> Item.of(history, history.entries().get(it)))
            .toList();
    long dropped = SetAside.dropped(history);
    return all.isEmpty() && dropped == 0
        ? NONE
        : new Unread(
            all.size() + SignalBacklog.of(history).size(), dropped, items, history.isExact());
  }

  private static List<HistoryEntry> signalsIn(History history) {
    return history.entries().stream().filter(it -> SignalMarks.isUnread(history, it)).toList();
  }

  /** Reads the list from an answer or an ended task, whose previews lack the marks of signals. */
  public static Unread shownIn(History history) {
    return history
        .find(EntryKind.UNREAD)
        .map(it -> new BinaryReader(it.result()))
        .map(in -> new Unread(in.i32(), in.i64(), in.list(Item::readFrom), in.flag()))
        .orElse(NONE);
  }

  /** Returns the list for a task of an exact kind, which may end before it stores its mark. */
  public Unread asExact() {
    return equals(NONE) ? this : new Unread(count, dropped, items, true);
  }

  /** Returns the entry that {@link #shownIn} reads; empty if nothing is unread. */
  public Optional<HistoryEntry> toEntry(long now) {
    return equals(NONE)
        ? Optional.empty()
        : Optional.of(
            new HistoryEntry(
                EntryKind.UNREAD,
                now,
                new BinaryWriter(256)
                    .i32(count)
                    .i64(dropped)
                    .list(items, Item::writeTo)
                    .flag(isExact)
                    .done()));
  }

  /** Returns the entries {@link EntryKind#UNTAKEN} for a whole history. */
  public static List<HistoryEntry> countsOf(History history, long now) {
    Map<String, Integer> counts = new LinkedHashMap<>();
    for (HistoryEntry signal : signalsIn(history)) {
      String name = EntryNames.signalOf(signal.name());
      boolean isNamed = counts.containsKey(name) || counts.size() < MAX_UNTAKEN_NAMES;
      counts.merge(isNamed ? name : "", 1, Integer::sum);
    }
    return counts.entrySet().stream()
        .map(it ->
            new HistoryEntry(
                EntryKind.UNTAKEN.entry(it.getKey()), now, Bytes.utf8("" + it.getValue())))
        .toList();
  }

  /** Returns a history without the list and the counts that its end has added. */
  public static History removedFrom(History history) {
    return history.without(EntryKind.UNTAKEN).without(EntryKind.UNREAD);
  }
}
