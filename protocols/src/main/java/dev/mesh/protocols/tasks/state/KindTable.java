package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.tasks.ledger.Counts;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.Collections;
import java.util.HashSet;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/** The {@link Counts} of each kind of which the ledger keeps a task. */
public final class KindTable {
  private final BufferedRows rows;
  private final NavigableMap<String, Counts> kinds = new TreeMap<>();
  private final Set<String> changed = new HashSet<>();
  private Counts total = Counts.NONE;

  KindTable(BufferedRows rows) {
    this.rows = rows;
    Key table = Table.KINDS.key();
    rows.forEach(
        table, (key, it) -> add(key.endingAfter(table, 0), Counts.readFrom(new BinaryReader(it))));
    changed.clear();
  }

  public Counts of(String kind) {
    return kinds.getOrDefault(kind, Counts.NONE);
  }

  /** Returns the sums over all kinds. Its totals mean nothing. */
  public Counts total() {
    return total;
  }

  /** Returns the kinds in alphabetical order. */
  public NavigableMap<String, Counts> all() {
    return Collections.unmodifiableNavigableMap(kinds);
  }

  /** Returns {@code counts} with a task added, or taken away if the sign is negative. */
  static Counts plus(Counts counts, TaskRecord task, int sign) {
    if (task.isOpen()) {
      return counts
          .plus(task.isHeld() ? Counter.HELD : Counter.WAITING, sign)
          .plus(Counter.OPEN_BYTES, (long) sign * task.bytes());
    }
    Counts ended = counts.plus(Counter.of(task.end().orElseThrow().status()), sign);
    return task.hasFailed() ? ended.plus(Counter.FAILED_BYTES, (long) sign * task.bytes()) : ended;
  }

  void add(String kind, Counter counter, long more) {
    add(kind, Counts.NONE.plus(counter, more));
  }

  void add(String kind, Counts more) {
    Counts sum = of(kind).plus(more);
    if (sum.isEmpty()) {
      kinds.remove(kind);
    } else {
      kinds.put(kind, sum);
    }
    total = total.plus(more);
    changed.add(kind);
  }

  void store() {
    for (String kind : changed) {
      Key key = Table.KINDS.key().endingIn(kind);
      if (kinds.containsKey(kind)) {
        BinaryWriter out = new BinaryWriter(128);
        kinds.get(kind).writeTo(out);
        rows.put(key, out.done());
      } else {
        rows.delete(key);
      }
    }
    changed.clear();
  }
}
