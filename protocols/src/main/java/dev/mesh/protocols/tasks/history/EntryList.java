package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind.Author;
import dev.mesh.protocols.tasks.spec.Stamp;
import java.util.AbstractList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.RandomAccess;
import java.util.stream.IntStream;
import java.util.stream.Stream;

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
  private static final int RECEIPTS = LARGE_BYTES + 1;
  private static final int RECEIPT_BYTES = RECEIPTS + 1;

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

    IntStream positions() {
      return Stream.iterate(this, it -> it.next != null, Replaced::next)
          .mapToInt(Replaced::position);
    }
  }

  static final EntryList EMPTY =
      new EntryList(
          new HistoryEntry[0],
          0,
          Map.of(),
          new int[RECEIPT_BYTES + 1],
          RunningTimers.NONE,
          Replaced.NONE);

  private final HistoryEntry[] items;
  private final int size;

  /** The last position of each name, which may lie beyond this list. */
  private final Map<String, Integer> index;

  private final int[] totals;
  private final RunningTimers timers;
  private final Replaced replaced;

  private EntryList(
      HistoryEntry[] items,
      int size,
      Map<String, Integer> index,
      int[] totals,
      RunningTimers timers,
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
    EntryList all =
        new EntryList(items, steps.size(), index, totals, RunningTimers.NONE, Replaced.NONE);
    RunningTimers running = RunningTimers.NONE;
    for (int i = 0; i < all.size; i++) {
      if (Started.Timer.isStoredIn(items[i]) && !all.hasEnded(items[i])) {
        running = running.plus(Started.Timer.of(items[i]).due(), i);
      }
    }
    return all.with(running);
  }

  private static Map<String, Integer> indexOf(HistoryEntry[] items, int size) {
    Map<String, Integer> positions = new LinkedHashMap<>(2 * size);
    for (int i = 0; i < size; i++) {
      positions.put(items[i].name(), i);
    }
    return Collections.synchronizedMap(positions);
  }

  private static void count(HistoryEntry step, int[] totals) {
    EntryKind kind = step.kind();
    int author = kind.author().ordinal();
    totals[author]++;
    totals[BYTES + author] += step.bytes();
    totals[SPARE_BYTES + author] += step.spareBytes();
    totals[SHOWN] += EntryKind.isShown(step.name()) ? 1 : 0;
    totals[HIDDEN_BYTES] += SharedValue.hiddenBytes(step);
    totals[LARGE_BYTES] += step.largeBytes();
    if (kind.isReceipt()) {
      totals[RECEIPTS]++;
      totals[RECEIPT_BYTES] += step.bytes();
    }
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

  /** See {@link History#changedSince}. */
  @SuppressWarnings("ReferenceEquality") // lists that share their items differ in few places
  int[] changedSince(EntryList earlier) {
    if (items == earlier.items && size >= earlier.size && replaced.equals(earlier.replaced)) {
      return new int[0]; // this list only extends the earlier one
    }
    int common = Math.min(size, earlier.size);
    IntStream suspects =
        items == earlier.items
            ? IntStream.concat(replaced.positions(), earlier.replaced.positions())
                .filter(it -> it < common)
                .sorted()
                .distinct()
            : IntStream.range(0, common);
    return IntStream.concat(
            suspects.filter(it -> !get(it).equals(earlier.get(it))),
            IntStream.range(common, earlier.size))
        .toArray();
  }

  EntryList plus(HistoryEntry given) {
    HistoryEntry step = given.compact();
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
    RunningTimers running =
        Started.Timer.isStoredIn(step) ? timers.plus(Started.Timer.of(step).due(), size) : timers;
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
    return new EntryList(items, size, index, sums, timers, replaced.with(position, step.compact()));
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

  int receipts() {
    return totals[RECEIPTS];
  }

  int receiptBytes() {
    return totals[RECEIPT_BYTES];
  }

  long nextTimer() {
    return timers.due();
  }

  /** Returns the list with an entry for each timer that is over, in the order of their ends. */
  EntryList withDueTimers(Stamp now) {
    EntryList all = this;
    RunningTimers left = timers;
    for (; !left.isEmpty(); left = left.withoutFirst()) {
      HistoryEntry start = get(left.position());
      if (hasEnded(start)) {
        continue;
      } else if (left.due() > now.steady()) {
        break;
      }
      all =
          all.plus(new HistoryEntry(Started.nameOf(start), left.due() + now.offset(), Bytes.EMPTY));
    }
    return all.with(left);
  }

  private boolean hasEnded(HistoryEntry start) {
    return positionOf(Started.nameOf(start)) >= 0;
  }

  private EntryList with(RunningTimers running) {
    return new EntryList(items, size, index, totals, running, replaced);
  }
}
