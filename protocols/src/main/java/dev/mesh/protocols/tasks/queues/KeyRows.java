package dev.mesh.protocols.tasks.queues;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.KeyView;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.RoundRobinJobs;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.List;
import java.util.Optional;

/** The rows of the keys. Nothing here scans keys, and an idle key without a state has no row. */
public final class KeyRows {

  private final BufferedRows rows;
  private final RoundRobinJobs blocked;
  private final KeyStates states;
  private final KeyDelays delays;

  public KeyRows(BufferedRows rows, CurrentEntry entry) {
    this.states = new KeyStates(rows, entry);
    this.delays = new KeyDelays(rows);
    this.rows = rows;
    this.blocked = new RoundRobinJobs(rows, Table.BLOCKED_KEYS);
  }

  // ---- for the leader

  public KeyView view(String key, Stamp now) {
    KeyQueue row = read(key);
    boolean isOver = row.isOver(now.steady());
    return new KeyView(
        key,
        isOver ? Bytes.EMPTY : state(key),
        Optional.of(row.head()).filter(it -> !it.isEmpty()),
        row.phase() == KeyQueue.Phase.BLOCKED,
        row.waiting(),
        queued(key, row, KeyView.MAX_NEXT),
        row.idleUntil() == 0 || isOver ? 0 : row.idleUntil() + now.offset());
  }

  /** Returns the id of the task that has a key, or blocks it. */
  public Optional<String> head(String key) {
    return Optional.of(read(key).head()).filter(it -> !it.isEmpty());
  }

  /** Returns the id of the task that gets a key next. */
  public Optional<String> next(String key) {
    return queued(key, read(key), 1).stream().findFirst();
  }

  /** Returns the ids of the first tasks behind the head of a key. */
  public List<String> next(String key, int limit) {
    return queued(key, read(key), limit);
  }

  public long waiting(String key) {
    return read(key).waiting();
  }

  public boolean isBlocked(String key) {
    return blocked.get(key).isPresent();
  }

  public int blockedKeys() {
    return blocked.size();
  }

  /** Returns the ids of the failed heads of the first blocked keys with this prefix. */
  public List<String> blockers(String prefix, int limit) {
    return rows
        .first(Table.BLOCKED_KEYS.key().endingIn(prefix), Math.min(limit, blocked.size()))
        .stream()
        .map(it -> it.value().asUtf8())
        .toList();
  }

  /** Returns the state of a key; empty bytes if it has none. */
  public Bytes state(String key) {
    return states.get(key);
  }

  public KeyStates states() {
    return states;
  }

  // ---- for the rules

  public KeyDelays delays() {
    return delays;
  }

  public KeyQueue read(String key) {
    return rows.get(Table.KEYS.key().endingIn(key)).map(KeyQueue::fromBytes).orElse(KeyQueue.IDLE);
  }

  /** Replaces the row of a key, and the rows that point to it. */
  public void write(String key, KeyQueue before, KeyQueue after) {
    if (!before.isBlank()) {
      rows.delete(Table.KEYS.key().endingIn(key));
    }
    if (!after.isBlank()) {
      rows.add(Table.KEYS.key().endingIn(key), after.toBytes());
    }
    if (before.idleUntil() != 0) {
      rows.delete(endKey(key, before));
    }
    if (after.idleUntil() != 0) {
      rows.add(endKey(key, after), Bytes.EMPTY);
    }
    if (after.phase() == KeyQueue.Phase.BLOCKED) {
      blocked.put(key, Bytes.utf8(after.head()));
    } else if (before.phase() == KeyQueue.Phase.BLOCKED) {
      blocked.remove(key);
    }
  }

  private static Key endKey(String key, KeyQueue row) {
    return Table.KEY_ENDS.key().plus(row.idleUntil()).endingIn(key);
  }

  public void writeState(String key, Bytes state, String kind) {
    states.put(key, state, kind);
  }

  public void removeState(String key) {
    states.put(key, Bytes.EMPTY, "");
  }

  /** Deletes the state of an idle key, if that state has this version. */
  public boolean deleteState(String key, long version) {
    KeyQueue row = read(key);
    boolean deletes =
        row.phase() == KeyQueue.Phase.IDLE
            && states.sizeOf(key).filter(it -> it.version() == version).isPresent();
    if (deletes) {
      removeState(key);
      write(key, row, KeyQueue.IDLE);
    }
    return deletes;
  }

  /** Returns the beginning of the rows of a queue, which end in their numbers. */
  public static Key queueOf(String key) {
    return Table.KEY_QUEUES.key().plus(key);
  }

  public void enqueue(String key, long number, String id) {
    rows.add(queueOf(key).plus(number), Bytes.utf8(id));
  }

  public void dequeue(String key, long number) {
    rows.delete(queueOf(key).plus(number));
  }

  /** Returns the ids of the first tasks behind the head. */
  public List<String> queued(String key, KeyQueue row, int limit) {
    Key first = queueOf(key).plus(row.first());
    int count = (int) Math.min(limit, row.waiting());
    Optional<Bytes> only = count == 1 ? rows.get(first) : Optional.empty(); // cheaper than a scan
    return only.isPresent()
        ? List.of(only.get().asUtf8())
        : rows.first(first, queueOf(key).end(), count).stream()
            .map(it -> it.value().asUtf8())
            .toList();
  }

  private static Key rivalKey(TaskRow task) {
    Serial serial = task.spec().serial().orElseThrow();
    return Table.KEY_RIVALS
        .key()
        .plus(serial.key())
        .plus(task.kind())
        .endingIn(serial.mode().name());
  }

  /** Returns the id of the latest task with the key, the kind and the mode of this one. */
  public Optional<String> rivalOf(TaskRow task) {
    return rows.get(rivalKey(task)).map(Bytes::asUtf8);
  }

  public void setRival(TaskRow task) {
    rows.put(rivalKey(task), Bytes.utf8(task.id()));
  }

  public void removeRival(TaskRow task) {
    if (rivalOf(task).filter(task.id()::equals).isPresent()) {
      rows.delete(rivalKey(task));
    }
  }

  /** Returns the first keys whose states have outlived their time. */
  public List<String> over(long now, int limit) {
    Key table = Table.KEY_ENDS.key();
    return rows.first(table, table.plus(now + 1), limit).stream()
        .map(it -> it.key().endingAfter(table, 1))
        .toList();
  }

  /** Takes over the keys of another ledger that belong to this one, for a restore. */
  public void copy(KeyRows source, LedgerId ledger, long offset, Runnable afterEach) {
    source.rows.forEach(
        Table.KEYS.key(),
        (row, value) -> {
          String key = row.endingAfter(Table.KEYS.key(), 0);
          KeyQueue old = KeyQueue.fromBytes(value);
          if (ledger.keeps(key)) {
            write(
                key,
                KeyQueue.IDLE,
                old.idleUntil() == 0 ? old : KeyQueue.idle(old.ttl(), old.idleUntil() + offset));
            afterEach.run();
          }
        });
    states.copy(source.states, ledger, afterEach);
    for (Table table : List.of(Table.KEY_QUEUES, Table.KEY_RIVALS)) {
      source.rows.forEach(
          table.key(),
          (row, value) -> {
            if (ledger.keeps(row.partsAfter(table.key()).text())) {
              rows.put(row, value);
              afterEach.run();
            }
          });
    }
  }
}
