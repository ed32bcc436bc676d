package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Row;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.Optional;
import java.util.function.ToLongBiFunction;

/**
 * A pass that counts the rows which a table by key had before {@link Behaviour#KEY_SPACE}. The pass
 * goes in lots, and its position is a row.
 */
public final class Backfill {

  private final BufferedRows rows;
  private final CurrentEntry entry;
  private final Key table;
  private final Key position;

  /** The last key so far; empty while no pass is under way. */
  private Optional<String> last;

  public Backfill(BufferedRows rows, CurrentEntry entry, Table table) {
    this.rows = rows;
    this.entry = entry;
    this.table = table.key();
    this.position = Table.COUNTERS.key().plus("backfill").plus(table);
    this.last = rows.get(position).map(Bytes::asUtf8);
  }

  /** Begins the pass. Call this once, when the ledger reaches the behaviour. */
  public void begin() {
    if (after("").isPresent()) {
      moveTo(Optional.of(""));
    }
  }

  public boolean isUnderWay() {
    return last.isPresent();
  }

  /** Returns whether some rows may not be counted, also because the pass cannot begin yet. */
  public boolean isPending() {
    return entry.ledgerHas(Behaviour.KEY_SPACE) ? isUnderWay() : after("").isPresent();
  }

  /**
   * Passes one lot of rows to {@code count}, which returns the bytes that it has read. A row may be
   * counted already, if it has changed since the pass began.
   */
  public void goOn(long lotBytes, ToLongBiFunction<String, Bytes> count) {
    for (long left = lotBytes; left > 0 && isUnderWay(); left -= LedgerBounds.TOUCH_BYTES) {
      Optional<Row> next = after(last.orElseThrow());
      moveTo(next.map(it -> it.key().endingAfter(table, 0)));
      left -= next.map(it -> count.applyAsLong(last.orElseThrow(), it.value())).orElse(0L);
    }
  }

  private Optional<Row> after(String key) {
    return rows.first(table.endingIn(key).next(), table.end(), 1).stream().findFirst();
  }

  private void moveTo(Optional<String> key) {
    last = key;
    key.ifPresentOrElse(it -> rows.put(position, Bytes.utf8(it)), () -> rows.delete(position));
  }
}
