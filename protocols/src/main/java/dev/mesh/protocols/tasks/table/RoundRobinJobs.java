package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Row;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * Jobs that may take several entries, by name. They are rows, so their number takes no heap. The
 * jobs take turns, so that a large one does not hold up the others.
 */
public final class RoundRobinJobs {
  private final BufferedRows rows;
  private final Key table;
  private final Key lastKey;
  private int size;

  /** The name of the job that has had the latest turn. */
  private String last;

  private String storedLast;

  public RoundRobinJobs(BufferedRows rows, Table table) {
    this.rows = rows;
    this.table = table.key();
    this.lastKey = Table.COUNTERS.key().plus("turn").plus(table);
    this.last = rows.get(lastKey).map(Bytes::asUtf8).orElse("");
    this.storedLast = last;
    forEach((name, job) -> size++);
  }

  public boolean isEmpty() {
    return size == 0;
  }

  public int size() {
    return size;
  }

  public Optional<Bytes> get(String name) {
    return size == 0 ? Optional.empty() : rows.get(table.endingIn(name));
  }

  /** Adds or replaces a job. */
  public void put(String name, Bytes job) {
    if (get(name).isPresent()) {
      rows.delete(table.endingIn(name));
    } else {
      size++;
    }
    rows.add(table.endingIn(name), job);
  }

  public void remove(String name) {
    if (get(name).isPresent()) {
      rows.delete(table.endingIn(name));
      last = --size == 0 ? "" : last;
    }
  }

  /** Returns the lowest name. There must be a job. */
  public String first() {
    return rows.first(table, 1).get(0).key().endingAfter(table, 0);
  }

  /** Returns the name of the job whose turn it is now. There must be a job. */
  public String takeTurn() {
    List<Row> next = rows.first(table.endingIn(last).next(), table.end(), 1);
    last = next.isEmpty() ? first() : next.get(0).key().endingAfter(table, 0);
    return last;
  }

  /** Visits all jobs. The visitor must change no row. */
  public void forEach(BiConsumer<String, Bytes> visitor) {
    rows.forEach(table, (key, job) -> visitor.accept(key.endingAfter(table, 0), job));
  }

  public void store() {
    if (last.isEmpty() && !storedLast.isEmpty()) {
      rows.delete(lastKey);
    } else if (!last.equals(storedLast)) {
      rows.put(lastKey, Bytes.utf8(last));
    }
    storedLast = last;
  }
}
