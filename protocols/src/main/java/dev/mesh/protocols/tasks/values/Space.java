package dev.mesh.protocols.tasks.values;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Counts the disk space of each {@link Account}, and lists the ended tasks that can give space
 * back.
 */
public final class Space {
  /**
   * What decides when an ended task goes. When space is short, the shelves are emptied in this
   * order.
   */
  public enum Shelf {
    /** The task goes with its page. */
    PAGE,
    /** The task goes after the retention of its kind. */
    KIND,
    /** The task goes like other failed tasks. */
    FAILED
  }

  /**
   * An ended task on a shelf.
   *
   * @param at when the task ended, by the steady clock
   * @param bytes the size of its record and its streams
   * @param largeBytes the size of its large values, which other tasks may use as well
   */
  public record Item(String id, long at, long order, int page, long bytes, long largeBytes) {}

  private final BufferedRows rows;
  private final ObjLongConsumer<String> addOpen;
  private final SortedMap<String, Long> kept = new TreeMap<>();

  /**
   * For each shelf, a time before which it has no task. A scan begins there, and so skips the
   * deleted rows.
   */
  private final Map<Key, Long> firstTimes = new LinkedHashMap<>();

  /**
   * @param addOpen adds to the size of a kind's open tasks
   */
  public Space(BufferedRows rows, ObjLongConsumer<String> addOpen) {
    this.rows = rows;
    this.addOpen = addOpen;
    Key table = Table.KEPT_BYTES.key();
    rows.forEach(
        table, (key, value) -> kept.put(key.endingAfter(table, 0), new BinaryReader(value).i64()));
  }

  public void add(Account account, long bytes) {
    if (bytes == 0 || !account.isOfKind()) {
      return;
    } else if (account.isOpen()) {
      addOpen.accept(account.kind(), bytes);
      return;
    }
    Key key = Table.KEPT_BYTES.key().endingIn(account.kind());
    long sum = kept.merge(account.kind(), bytes, Long::sum);
    if (sum == 0) {
      kept.remove(account.kind());
      rows.delete(key);
      Stream.of(Shelf.values()).forEach(it -> firstTimes.remove(keyOf(account.kind(), it)));
    } else {
      rows.put(key, new BinaryWriter(Long.BYTES).i64(sum).done());
    }
  }

  /** Returns what the ended tasks take, by kind. */
  public Map<String, Long> kept() {
    return Collections.unmodifiableMap(kept);
  }

  public long allKept() {
    return kept.values().stream().mapToLong(it -> it).sum();
  }

  private static Key keyOf(String kind, Shelf shelf) {
    return Table.SHELVES.key().plus(kind).plus(shelf.name());
  }

  public void put(String kind, Shelf shelf, Item task) {
    BinaryWriter out =
        new BinaryWriter(28)
            .i64(task.order())
            .i32(task.page())
            .i64(task.bytes())
            .i64(task.largeBytes());
    rows.add(keyOf(kind, shelf).plus(task.at()).endingIn(task.id()), out.done());
    firstTimes.computeIfPresent(keyOf(kind, shelf), (any, first) -> Math.min(first, task.at()));
  }

  public void remove(String kind, Shelf shelf, String id, long at) {
    rows.delete(keyOf(kind, shelf).plus(at).endingIn(id));
  }

  /** Moves a task from {@link Shelf#PAGE} to {@link Shelf#KIND}. */
  public void moveToKind(String kind, String id, long at) {
    Bytes row = rows.get(keyOf(kind, Shelf.PAGE).plus(at).endingIn(id)).orElseThrow();
    remove(kind, Shelf.PAGE, id, at);
    put(kind, Shelf.KIND, decode(id, at, row));
  }

  private static Item decode(String id, long at, Bytes row) {
    BinaryReader in = new BinaryReader(row);
    return new Item(id, at, in.i64(), in.i32(), in.i64(), in.i64());
  }

  /**
   * Returns the first tasks of a kind's {@link Shelf#KIND} behind a time and an id, before {@code
   * to}.
   */
  public List<Item> after(String kind, long at, String id, long to, int limit) {
    Key all = keyOf(kind, Shelf.KIND);
    long first = firstTimes.getOrDefault(all, 0L);
    Key from = at < first ? all.plus(first) : all.plus(at).endingIn(id).next();
    return rows.first(from, all.plus(to), limit).stream()
        .map(it -> decode(it.key().endingAfter(all, 1), it.key().partsAfter(all).i64(), it.value()))
        .toList();
  }

  /** Visits the tasks of a shelf, oldest first, for as long as the visitor returns true. */
  public void visit(String kind, Shelf shelf, Predicate<Item> visitor) {
    Key all = keyOf(kind, shelf);
    long first = firstTimes.getOrDefault(all, 0L);
    if (first == Long.MAX_VALUE) {
      return;
    }
    firstTimes.put(all, Long.MAX_VALUE);
    rows.scan(
        all.plus(first),
        all.end(),
        false,
        (key, value) -> {
          long at = key.partsAfter(all).i64();
          firstTimes.merge(all, at, Math::min);
          return visitor.test(decode(key.endingAfter(all, 1), at, value));
        });
  }
}
