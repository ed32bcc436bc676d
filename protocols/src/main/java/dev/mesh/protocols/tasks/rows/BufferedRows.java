package dev.mesh.protocols.tasks.rows;

import dev.mesh.protocols.Bytes;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * The rows of a ledger as of its latest entry: the stored rows, and over them the changes that are
 * not readable there yet. A reader cannot tell where a row is. Not thread-safe.
 */
public final class BufferedRows {
  /**
   * A changed row.
   *
   * @param value empty if the row was deleted
   * @param isNew whether no checkpoint has the row, so that deleting it needs no write
   */
  private record Change(Optional<Bytes> value, boolean isNew) {}

  private static final Change DELETED = new Change(Optional.empty(), false);

  private final Rows stored;
  private final RecentReads recent;

  /** The changes since the latest checkpoint. */
  private Layer<Change> pending = new Layer<>();

  /** The changes of checkpoints that are still being written. */
  private Layer<Change> writing = new Layer<>();

  private long pendingBytes;

  public BufferedRows(Rows stored) {
    this.stored = stored;
    this.recent = new RecentReads(stored);
  }

  // ---- changing

  /** Adds a row whose key is not in use. */
  public void add(Key key, Bytes value) {
    Change before = pending.tableOf(key).put(key, new Change(Optional.of(value), true));
    if (before != null && !before.isNew()) {
      pending.tableOf(key).put(key, new Change(Optional.of(value), false));
    }
    pendingBytes += value.length();
  }

  /** Adds or replaces a row. */
  public void put(Key key, Bytes value) {
    pending.tableOf(key).put(key, new Change(Optional.of(value), false));
    pendingBytes += value.length();
  }

  public void delete(Key key) {
    pending
        .tableOf(key)
        .compute(key, (same, before) -> before != null && before.isNew() ? null : DELETED);
  }

  // ---- reading

  public Optional<Bytes> get(Key key) {
    Change change = change(key);
    return change == null ? recent.get(key) : change.value();
  }

  /** Returns a row if it is in the heap. */
  public Optional<Bytes> getBuffered(Key key) {
    return Optional.ofNullable(change(key)).flatMap(Change::value);
  }

  private Change change(Key key) {
    Change change = pending.tableOf(key).get(key);
    return change != null ? change : writing.tableOf(key).get(key);
  }

  /** Returns the rows without the changes, for other threads. */
  public Rows stored() {
    return stored;
  }

  /** Returns the first rows whose keys begin with {@code prefix}. */
  public List<Row> first(Key prefix, int limit) {
    return first(prefix, prefix.end(), limit);
  }

  /** Returns the first rows in {@code [from, to)}. */
  public List<Row> first(Key from, Key to, int limit) {
    List<Row> rows = new ArrayList<>();
    if (limit > 0) {
      scan(from, to, false, (key, value) -> rows.add(new Row(key, value)) && rows.size() < limit);
    }
    return rows;
  }

  /** Visits all rows whose keys begin with {@code prefix}. The visitor must change no row. */
  public void forEach(Key prefix, BiConsumer<Key, Bytes> visitor) {
    scan(
        prefix,
        prefix.end(),
        false,
        (key, value) -> {
          visitor.accept(key, value);
          return true;
        });
  }

  /** Works like {@link Rows#scan}, within one table. The visitor must change no row. */
  public void scan(Key from, Key to, boolean backwards, Rows.Visitor visitor) {
    if (from.compareTo(to) < 0) {
      Overlay upper = new Overlay(pending.range(from, to), backwards, visitor);
      Overlay lower = new Overlay(writing.range(from, to), backwards, upper);
      stored.scan(from, to, backwards, lower);
      lower.finish();
      upper.finish();
    }
  }

  /** Merges changes into a scan of the rows below them. */
  private static final class Overlay implements Rows.Visitor {
    private final Iterator<Map.Entry<Key, Change>> changes;
    private final int direction;
    private final Rows.Visitor visitor;
    private Map.Entry<Key, Change> next; // null after the last change
    private boolean goesOn = true;

    Overlay(NavigableMap<Key, Change> changes, boolean backwards, Rows.Visitor visitor) {
      this.changes = (backwards ? changes.descendingMap() : changes).entrySet().iterator();
      this.direction = backwards ? -1 : 1;
      this.visitor = visitor;
      this.next = this.changes.hasNext() ? this.changes.next() : null;
    }

    @Override
    public boolean visit(Key key, Bytes value) {
      boolean isReplaced = false;
      while (goesOn
          && next != null
          && direction * Integer.signum(next.getKey().compareTo(key)) <= 0) {
        isReplaced = next.getKey().equals(key);
        visitNext();
      }
      goesOn = goesOn && (isReplaced || visitor.visit(key, value));
      return goesOn;
    }

    /** Visits the changes beyond the last row below. */
    void finish() {
      while (goesOn && next != null) {
        visitNext();
      }
    }

    private void visitNext() {
      Optional<Bytes> value = next.getValue().value();
      goesOn = value.isEmpty() || visitor.visit(next.getKey(), value.get());
      next = changes.hasNext() ? changes.next() : null;
    }
  }

  // ---- checkpoints

  /** Returns the number of rows that have changed since the latest checkpoint. */
  public int pendingRows() {
    return pending.size();
  }

  /** Returns the size of all values that were written since the latest checkpoint. */
  public long pendingBytes() {
    return pendingBytes;
  }

  /**
   * Hands over the changes since the latest checkpoint, and keeps them until {@link #written}.
   *
   * @param changes receives each key with its value, or with no value if the row is to be deleted
   */
  public void checkpoint(BiConsumer<Key, Optional<Bytes>> changes) {
    pending.forEach((key, change) -> changes.accept(key, change.value()));
    if (writing.size() == 0) {
      writing = pending;
    } else {
      pending.forEach((key, change) -> writing.tableOf(key).put(key, change));
    }
    pending = new Layer<>();
    pendingBytes = 0;
  }

  /** Drops the changes of all checkpoints so far, because the stored rows have them now. */
  public void written() {
    recent.clear();
    writing = new Layer<>();
  }
}
