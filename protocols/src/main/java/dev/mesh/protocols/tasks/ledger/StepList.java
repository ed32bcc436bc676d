package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.tasks.ledger.StepNames.Author;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.RandomAccess;

/**
 * An immutable list of steps that is quick to extend and to search, also with 50,000 entries. A
 * list shares its array and its index with the list that it extends. Any thread may read a list;
 * only one at a time may extend it.
 */
@SuppressWarnings("EnumOrdinal") // an array of totals is copied faster than a map
final class StepList extends AbstractList<Step> implements RandomAccess {
  /** A list up to this size is searched from its end, and has no index. */
  private static final int SHORT = 16;

  private static final int AUTHORS = Author.values().length;

  static final StepList EMPTY =
      new StepList(new Step[0], 0, Map.of(), new int[2 * AUTHORS], Long.MAX_VALUE);

  private final Step[] items;
  private final int size;

  /** The last position of each name, which may lie beyond this list. */
  private final Map<String, Integer> index;

  /** For each author, the number of entries and their bytes. */
  private final int[] totals;

  /** No timer that is still running ends before this time. */
  private final long nextTimer;

  private StepList(
      Step[] items, int size, Map<String, Integer> index, int[] totals, long nextTimer) {
    this.items = items;
    this.size = size;
    this.index = index;
    this.totals = totals;
    this.nextTimer = nextTimer;
  }

  static StepList of(List<Step> steps) {
    if (steps instanceof StepList same) {
      return same;
    }
    StepList all = EMPTY;
    for (Step step : steps) {
      all = all.plus(step);
    }
    return all.size == 0 ? all : all.withoutEndedTimers();
  }

  @Override
  public Step get(int position) {
    return items[Objects.checkIndex(position, size)];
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

  StepList plus(Step step) {
    boolean isLongest = size < items.length && items[size] == null;
    Step[] longer = items;
    if (!isLongest) {
      longer = new Step[Math.max(4, 2 * size)];
      System.arraycopy(items, 0, longer, 0, size);
    }
    longer[size] = step;
    Map<String, Integer> positions = index;
    if (size >= SHORT) {
      int first = isLongest && size > SHORT ? size : 0;
      positions = first == 0 ? Collections.synchronizedMap(new HashMap<>()) : index;
      for (int i = first; i <= size; i++) {
        positions.put(longer[i].name(), i);
      }
    }
    int[] sums = Arrays.copyOf(totals, totals.length);
    int author = StepNames.authorOf(step.name()).ordinal();
    sums[author]++;
    sums[AUTHORS + author] += step.bytes();
    long due = Started.Timer.isStoredIn(step) ? Started.Timer.of(step).due() : Long.MAX_VALUE;
    return new StepList(longer, size + 1, positions, sums, Math.min(nextTimer, due));
  }

  int count(Author author) {
    return totals[author.ordinal()];
  }

  int bytes(Author author) {
    return totals[AUTHORS + author.ordinal()];
  }

  long nextTimer() {
    return nextTimer;
  }

  /** Returns the starts of the timers that have no entry for their end, the earliest end first. */
  List<Step> runningTimers() {
    return nextTimer == Long.MAX_VALUE
        ? List.of()
        : stream()
            .filter(it -> Started.Timer.isStoredIn(it) && positionOf(Started.nameOf(it)) < 0)
            .sorted(Comparator.comparingLong(it -> Started.Timer.of(it).due()))
            .toList();
  }

  /** Returns the same list, whose {@link #nextTimer} is the end of a running timer. */
  StepList withoutEndedTimers() {
    List<Step> running = runningTimers();
    long next = running.isEmpty() ? Long.MAX_VALUE : Started.Timer.of(running.get(0)).due();
    return new StepList(items, size, index, totals, next);
  }
}
