package dev.mesh.protocols.tasks.history;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Takes signals out of a history. The signals of one name keep their order, and their numbers have
 * no gaps.
 */
public final class QueuedSignals {
  private QueuedSignals() {}

  /**
   * Returns the signals that are neither taken nor set aside, numbered from 1, and the latest ids.
   *
   * @param keepsPairs whether each id stays in front of its signal, see {@link Requests}; at level
   *     1, all ids come last
   * @param keptIds how many ids of other signals stay
   */
  public static List<HistoryEntry> left(
      History history, List<String> lastTaken, boolean keepsPairs, int keptIds) {
    List<HistoryEntry> all = history.entries();
    Set<String> unreached = new LinkedHashSet<>(lastTaken);
    Set<String> taking = new LinkedHashSet<>(lastTaken.stream().map(EntryNames::signalOf).toList());
    Map<String, Integer> numbers = new LinkedHashMap<>();
    Map<Integer, HistoryEntry> left = keepsPairs ? new TreeMap<>() : new LinkedHashMap<>();
    for (int i : positions(history, EntryKind.SIGNAL)) {
      String name = EntryNames.signalOf(all.get(i).name());
      if (!taking.contains(name) && !SignalMarks.isAside(history, all.get(i).name())) {
        left.put(i, numbered(all.get(i), numbers.merge(name, 1, Integer::sum)));
      } else if (unreached.remove(all.get(i).name())) {
        taking.remove(name);
      }
    }
    int[] ids = positions(history, EntryKind.SENT);
    int firstKept = ids.length - left.size() - keptIds;
    for (int i = 0; i < ids.length; i++) {
      if (keepsPairs && left.containsKey(ids[i] + 1)) {
        left.put(ids[i], all.get(ids[i]));
      } else if (i >= firstKept) {
        left.put(ids[i], Requests.withoutHeaders(all.get(ids[i])));
      }
    }
    return List.copyOf(left.values());
  }

  /** Returns the latest ids alone, for the next task under the same id. */
  public static List<HistoryEntry> latestIds(History history, int count) {
    int[] ids = positions(history, EntryKind.SENT);
    return Arrays.stream(ids)
        .skip(Math.max(0, ids.length - count))
        .mapToObj(history.entries()::get)
        .map(Requests::withoutHeaders)
        .toList();
  }

  /**
   * Returns a history without an untaken signal, and without a wait that this signal has won. Its
   * id stays known.
   */
  public static History without(History history, String signal) {
    List<HistoryEntry> kept = new ArrayList<>();

    for (HistoryEntry step : history.entries()) {
      boolean isItsWin =
          EntryKind.FIRST.matches(step.name()) && step.result().asUtf8().equals(signal);
      if (!isItsWin && !step.name().equals(signal)) {
        kept.add(step);
      }
    }
    return new History(renumbered(kept), history.awaits(), history.until());
  }

  /**
   * Returns entries whose signals are numbered from 1. Those that are set aside keep their marks.
   */
  static List<HistoryEntry> renumbered(List<HistoryEntry> entries) {
    Map<String, Integer> numbers = new LinkedHashMap<>();
    Map<String, String> names = new LinkedHashMap<>();
    List<HistoryEntry> all = new ArrayList<>();
    for (HistoryEntry it : entries) {
      EntryKind kind = it.kind();
      HistoryEntry next = it;
      if (kind == EntryKind.SIGNAL) {
        next = numbered(it, numbers.merge(EntryNames.signalOf(it.name()), 1, Integer::sum));
        names.put(it.name(), next.name());
      } else if (kind == EntryKind.ASIDE || kind == EntryKind.CLEARED) {
        String signal = kind.subjectOf(it.name());
        next =
            new HistoryEntry(
                kind.entry(names.getOrDefault(signal, signal)), it.at(), it.result(), it.peer());
      }
      all.add(next);
    }
    return all;
  }

  /** Counts the signals of a name by a binary search, because their numbers have no gaps. */
  public static int count(History history, String name) {
    int count = 0;
    for (int step = Integer.highestOneBit(History.MAX); step > 0; step /= 2) {
      count += history.has(EntryNames.signal(name, count + step)) ? step : 0;
    }
    return count;
  }

  /** Returns a signal with the next number that its name has in a history. */
  public static HistoryEntry asNext(History history, HistoryEntry signal) {
    return numbered(signal, count(history, EntryNames.signalOf(signal.name())) + 1);
  }

  private static int[] positions(History history, EntryKind kind) {
    return IntStream.range(0, history.entries().size())
        .filter(i -> history.entries().get(i).kind() == kind)
        .toArray();
  }

  private static HistoryEntry numbered(HistoryEntry signal, int number) {
    return new HistoryEntry(
        EntryNames.signal(EntryNames.signalOf(signal.name()), number),
        signal.at(),
        signal.result());
  }
}
