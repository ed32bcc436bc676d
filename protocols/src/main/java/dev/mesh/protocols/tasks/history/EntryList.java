package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.tasks.history.EntryKind.Author;
import java.util.AbstractList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.RandomAccess;
import java.util.stream.IntStream;

/**
 * An immutable list of steps that is quick to extend and to search, also with 50,000 entries. A
 * list shares its array and its index with the list that it extends. Any thread may read a list;
 * only one at a time may extend it.
 */
@SuppressWarnings("EnumOrdinal") // an array of totals is copied faster than a map
final class EntryList extends AbstractList<HistoryEntry> implements RandomAccess {
  /** A list up to this size is searched from its end, and has no index. */
  private static final int SHORT = 16;

  // The totals begin with the number of entries of each author, and go on with these.
  private static final int BYTES = Author.values().length;
  private static final int SPARE_BYTES = 2 * BYTES;
  private static final int SHOWN = 3 * BYTES;
  private static final int HIDDEN_BYTES = SHOWN + 1;
  private static final int LARGE_BYTES = HIDDEN_BYTES + 1;

  /**
   * The timers that are still running.
   *
   * @param first no such timer is at an earlier position
   * @param next no such timer ends before this time
   */
  private record Timers(int first, long next) {
    static final Timers NONE = new Timers(Integer.MAX_VALUE, Long.MAX_VALUE);
  }

  /** A step that takes the place of the one in the shared array, and the others of that kind. */
  private record Replaced(int position, HistoryEntry step, Replaced next) {
    static final Replaced NONE = new Replaced(-1, null, null);

    HistoryEntry at(int wanted, HistoryEntry shared) {
      return position == wanted ? step : next == null ? shared : next.at(wanted, shared);
    }

    Replaced with(int other, HistoryEntry replacing) {
      return next == null || position == other
          ? new Replaced(other, replacing, next == null ? NONE : next)
          : new Replaced(position, step, next.with(other, replacing));
    }
  }

  static final EntryList EMPTY =
      new EntryList(
          new HistoryEntry[0], 0, Map.of(), new int[LARGE_BYTES + 1], Timers.NONE, Replaced.NONE);

  private final HistoryEntry[] items;
  private final int size;

  /** The last position of each name, which may lie beyond this list. */
  private final Map<String, Integer> index;

  private final int[] totals;
  private final Timers timers;
  private final Replaced replaced;

  private EntryList(
      HistoryEntry[] items,
      int size,
      Map<String, Integer> index,
      int[] totals,
      Timers timers,
      Replaced replaced) {
    this.items = items;
    this.size = size;
    this.index = index;
    this.totals = totals;
    this.timers = timers;
    this.replaced = replaced;
  }

  static EntryList of(List<HistoryEntry> steps) {
    if (steps instanceof EntryList same) {
      return same;
    } else if (steps.isEmpty()) {
      return EMPTY;
    }
    HistoryEntry[] items = steps.toArray(new HistoryEntry[steps.size() + steps.size() / 8 + 2]);
    int[] totals = EMPTY.totals.clone();
    steps.forEach(step -> count(step, totals));
    Map<String, Integer> index = steps.size() > SHORT ? indexOf(items, steps.size()) : Map.of();
    return new EntryList(items, steps.size(), index, totals, new Timers(0, 0), Replaced.NONE)
        .withoutEndedTimers();
  }

  private static Map<String, Integer> indexOf(HistoryEntry[] items, int size) {
    Map<String, Integer> positions = new LinkedHashMap<>(2 * size);
    for (int i = 0; i < size; i++) {
      positions.put(items[i].name(), i);
    }
    return Collections.synchronizedMap(positions);
  }

  private static void count(HistoryEntry step, int[] totals) {
    int author = EntryKind.of(step.name()).author().ordinal();
    totals[author]++;
    totals[BYTES + author] += step.bytes();
    totals[SPARE_BYTES + author] += step.spareBytes();
    totals[SHOWN] += EntryKind.isShown(step.name()) ? 1 : 0;
    totals[HIDDEN_BYTES] += SharedValue.hiddenBytes(step);
    totals[LARGE_BYTES] += step.largeBytes();
  }

  @Override
  public HistoryEntry get(int position) {
    return replaced.at(position, items[Objects.checkIndex(position, size)]);
  }

  @Override
  public int size() {
    return size;
  }

  /** Returns the position of the last step with this name; -1 if there is none. */
  int positionOf(String name) {
    int position = size <= SHORT ? size : index.getOrDefault(name, -1);
    if (position >= size) {
      position = size - 1;
      while (position >= 0 && !items[position].name().equals(name)) {
        position--;
      }
    }
    return position;
  }

  EntryList plus(HistoryEntry step) {
    boolean isLongest = size < items.length && items[size] == null;
    HistoryEntry[] longer = items;
    if (!isLongest) {
      longer = new HistoryEntry[Math.max(4, 2 * size)];
      System.arraycopy(items, 0, longer, 0, size);
    }
    longer[size] = step;
    Map<String, Integer> positions = index;
    if (size > SHORT && isLongest) {
      positions.put(step.name(), size);
    } else if (size >= SHORT) {
      positions = indexOf(longer, size + 1);
    }
    int[] sums = totals.clone();
    count(step, sums);
    Timers running =
        Started.Timer.isStoredIn(step)
            ? new Timers(
                Math.min(timers.first(), size),
                Math.min(timers.next(), Started.Timer.of(step).due()))
            : timers;
    return new EntryList(longer, size + 1, positions, sums, running, replaced);
  }

  /** Returns the list with a step in the place of the one with its name. Few names are for that. */
  EntryList replacing(HistoryEntry step) {
    int position = positionOf(step.name());
    if (position < 0) {
      return plus(step);
    }
    int[] sums = totals.clone();
    sums[BYTES + EntryKind.of(step.name()).author().ordinal()] +=
        step.bytes() - get(position).bytes();
    return new EntryList(items, size, index, sums, timers, replaced.with(position, step));
  }

  int count(Author author) {
    return totals[author.ordinal()];
  }

  int bytes(Author author) {
    return totals[BYTES + author.ordinal()];
  }

  /** Returns the sum of {@link HistoryEntry#spareBytes}. */
  int spareBytes(Author author) {
    return totals[SPARE_BYTES + author.ordinal()];
  }

  /** Returns the number of the entries that users see. */
  int shown() {
    return totals[SHOWN];
  }

  /** Returns the sum of {@link SharedValue#hiddenBytes}. */
  int hiddenBytes() {
    return totals[HIDDEN_BYTES];
  }

  int largeBytes() {
    return totals[LARGE_BYTES];
  }

  long nextTimer() {
    return timers.next();
  }

  /** Returns the starts of the timers that have no entry for their end, the earliest end first. */
  List<HistoryEntry> runningTimers() {
    return IntStream.range(timers.first(), size)
        .mapToObj(this::get)
        .filter(it -> Started.Timer.isStoredIn(it) && positionOf(Started.nameOf(it)) < 0)
        .sorted(Comparator.comparingLong(it -> Started.Timer.of(it).due()))
        .toList();
  }

  /** Returns the same list, whose {@link #nextTimer} is the end of a running timer. */
  EntryList withoutEndedTimers() {
    List<HistoryEntry> running = runningTimers();
    Timers left =
        running.isEmpty()
            ? Timers.NONE
            : new Timers(
                running.stream().mapToInt(it -> positionOf(it.name())).min().orElseThrow(),
                Started.Timer.of(running.get(0)).due());
    return new EntryList(items, size, index, totals, left, replaced);
  }
}
