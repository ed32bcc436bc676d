package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.tasks.activity.LastHour;
import dev.mesh.protocols.tasks.ledger.Counts;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The {@link Counts} and the {@link LastHour} of each kind of which the ledger keeps a task. */
public final class KindTable {
  private final NavigableMap<String, Counts.Tally> kinds = new TreeMap<>();
  private final Map<String, LastHour> hours = new LinkedHashMap<>();
  private final Counts.Tally total = new Counts.Tally();
  private final Set<String> changed = new LinkedHashSet<>();

  public KindTable() {}

  public void load(BufferedRows rows) {
    Key table = Table.KINDS.key();
    rows.forEach(
        table,
        (key, value) -> {
          String kind = key.endingAfter(table, 0);
          BinaryReader in = new BinaryReader(value);
          Counts counts = Counts.readFrom(in);
          Counts.Tally tally = tallyOf(kind);
          if (in.hasMore()) {
            hourOf(kind).load(in);
          }
          for (Counter counter : Counter.values()) {
            add(tally, counter, counts.get(counter));
          }
        });
    changed.clear();
  }

  public Counts of(String kind) {
    return kinds.containsKey(kind) ? kinds.get(kind).toCounts() : Counts.NONE;
  }

  public long get(String kind, Counter counter) {
    Counts.Tally tally = kinds.get(kind);
    return tally == null ? 0 : tally.get(counter);
  }

  /** Returns the latest minutes of a kind, for reading only. */
  public LastHour lastHour(String kind) {
    return hours.containsKey(kind) ? hours.get(kind) : new LastHour();
  }

  /** Returns the latest minutes of a kind whose counts have changed in this entry. */
  public LastHour hourOf(String kind) {
    return hours.computeIfAbsent(kind, any -> new LastHour());
  }

  /** Returns the sum over all kinds, for a counter of kept tasks. */
  public long total(Counter counter) {
    return total.get(counter);
  }

  public long openTasks() {
    return total(Counter.WAITING) + total(Counter.HELD);
  }

  /** Returns the number of all tasks that are open or kept. */
  public long allTasks() {
    return openTasks() + Stream.of(Status.values()).map(Counter::of).mapToLong(this::total).sum();
  }

  /** Returns the kinds in alphabetical order. */
  public NavigableSet<String> names() {
    return Collections.unmodifiableNavigableSet(kinds.navigableKeySet());
  }

  /** Counts a task. To count a change, add the new record before the old one is removed. */
  public void add(String kind, TaskRecord task) {
    count(tallyOf(kind), task, 1);
  }

  public void remove(String kind, TaskRecord task) {
    Counts.Tally tally = tallyOf(kind);
    count(tally, task, -1);
    dropIfEmpty(kind, tally);
  }

  public void add(String kind, Counter counter, long more) {
    Counts.Tally tally = tallyOf(kind);
    add(tally, counter, more);
    dropIfEmpty(kind, tally);
  }

  private Counts.Tally tallyOf(String kind) {
    changed.add(kind);
    return kinds.computeIfAbsent(kind, any -> new Counts.Tally());
  }

  private void count(Counts.Tally tally, TaskRecord task, long sign) {
    if (task.isOpen()) {
      add(tally, task.isHeld() ? Counter.HELD : Counter.WAITING, sign);
      add(tally, Counter.OPEN_BYTES, sign * task.bytes());
    } else {
      add(tally, Counter.of(task.end().orElseThrow().status()), sign);
      add(tally, Counter.FAILED_BYTES, task.isFailedOrStuck() ? sign * task.bytes() : 0);
    }
  }

  private void add(Counts.Tally tally, Counter counter, long more) {
    tally.add(counter, more);
    total.add(counter, more);
  }

  private void dropIfEmpty(String kind, Counts.Tally tally) {
    if (tally.keepsNoTask()) {
      kinds.remove(kind);
      hours.remove(kind);
    }
  }

  public void store(BufferedRows rows) {
    for (String kind : changed) {
      Key key = Table.KINDS.key().endingIn(kind);
      if (kinds.containsKey(kind)) {
        BinaryWriter out = new BinaryWriter(128);
        of(kind).writeTo(out);
        if (hours.containsKey(kind)) {
          hours.get(kind).writeTo(out);
        }
        rows.put(key, out.done());
      } else {
        rows.delete(key);
      }
    }
    changed.clear();
  }
}
