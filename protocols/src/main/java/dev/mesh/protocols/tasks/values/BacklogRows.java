package dev.mesh.protocols.tasks.values;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.Arrivals;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Requests;
import dev.mesh.protocols.tasks.history.SignalBacklog;
import dev.mesh.protocols.tasks.history.SignalBacklog.Pair;
import dev.mesh.protocols.tasks.history.StartingSignals;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * The rows of the signals in a {@link SignalBacklog}. They and their large values count as open
 * bytes of their kind. The task must get each returned history in the same change.
 */
public final class BacklogRows {
  private final CurrentEntry entry;
  private final BufferedRows rows;
  private final Space space;
  private final LargeValues values;

  BacklogRows(CurrentEntry entry, BufferedRows rows, Space space, LargeValues values) {
    this.entry = entry;
    this.rows = rows;
    this.space = space;
    this.values = values;
  }

  private static Key keyOf(String task, long number) {
    return Table.BACKLOG_SIGNALS.key().plus(task).plus(number);
  }

  private static Key keyOfId(String task, String sent) {
    return Table.BACKLOG_IDS.key().plus(task).plus(sent);
  }

  // ---- reading

  /** Returns the checksum of the signal whose id is the entry {@code sent}, if it waits here. */
  public Optional<Integer> find(TaskRecord task, String sent) {
    return SignalBacklog.of(task.history()).isEmpty()
        ? Optional.empty()
        : rows.get(keyOfId(task.id(), sent)).map(it -> new BinaryReader(it).i32());
  }

  /** Returns the signals of a task, oldest first. */
  public List<Pair> of(TaskRecord task) {
    SignalBacklog backlog = SignalBacklog.of(task.history());
    return IntStream.range(0, backlog.size())
        .mapToObj(it -> read(task.id(), backlog.first() + it))
        .toList();
  }

  private Pair read(String task, long number) {
    BinaryReader in = new BinaryReader(rows.get(keyOf(task, number)).orElseThrow());
    return new Pair(HistoryEntry.readFrom(in), HistoryEntry.readFrom(in));
  }

  /** Returns a task as it would be with all signals in its history. Changes nothing. */
  public TaskRecord whole(TaskRecord task) {
    List<Pair> pairs = of(task);
    History history = task.history();
    for (Pair pair : pairs) {
      history = pair.addTo(history);
    }
    return pairs.isEmpty()
        ? task
        : task.withData(
            task.content().payload(), SignalBacklog.NONE.storeIn(placed(task.history(), history)));
  }

  /** Returns a history whose appended signals stand where they have arrived. */
  private History placed(History before, History appended) {
    return entry.ledgerHas(Behaviour.SIGNALS_IN_PLACE)
        ? Arrivals.placed(appended, before.entries().size(), SignalBacklog.of(before).first())
        : appended;
  }

  // ---- changing

  public History addLast(TaskRow task, History history, Pair pair) {
    SignalBacklog backlog = SignalBacklog.of(history);
    put(task, backlog.first() + backlog.size(), pair);
    return backlog.withLast(pair).storeIn(history);
  }

  /** Lets the signal with this id start a next task; empty if no such plain signal waits here. */
  public Optional<History> letStart(TaskRow task, String sent) {
    History history = task.record().history();
    SignalBacklog backlog = SignalBacklog.of(history);
    long row = backlog.first();
    for (Pair pair : of(task.record())) {
      if (pair.sent().name().equals(sent) && !StartingSignals.mayStart(pair.sent())) {
        put(task, row, pair.asStarting());
        count(task, pair, -1);
        return Optional.of(backlog.replacing(pair, pair.asStarting()).storeIn(history));
      }
      row++;
    }
    return Optional.empty();
  }

  /** Moves the signals from a position on to the front of the backlog. Each must have an id. */
  public History moveOut(TaskRow task, History history, int position) {
    SignalBacklog backlog = SignalBacklog.of(history);
    List<HistoryEntry> all = history.entries();
    Set<String> moved = new LinkedHashSet<>();
    for (int i = all.size() - 1; i >= position; i--) {
      if (all.get(i).isSignal()) {
        Pair pair = new Pair(all.get(i - 1), all.get(i)).asLater();
        backlog = backlog.withFirst(pair);
        put(task, backlog.first(), pair);
        moved.addAll(List.of(pair.sent().name(), pair.signal().name()));
      }
    }
    return backlog.storeIn(
        History.of(all.stream().filter(it -> !moved.contains(it.name())).toList()));
  }

  /** Moves up to so many of the oldest signals into the history. */
  public History moveIn(TaskRow task, History history, int count) {
    SignalBacklog backlog = SignalBacklog.of(history);
    if (backlog.isEmpty()) {
      return history;
    }
    History next = history;
    for (int left = count; left > 0 && !backlog.isEmpty(); left--) {
      Pair pair = read(task.id(), backlog.first());
      rows.delete(keyOf(task.id(), backlog.first()));
      rows.delete(keyOfId(task.id(), pair.sent().name()));
      count(task, pair, -1);
      backlog = backlog.withoutFirst(pair);
      next = pair.addTo(next);
    }
    return backlog.storeIn(placed(history, next));
  }

  private void put(TaskRow task, long number, Pair pair) {
    BinaryWriter out = new BinaryWriter(64 + pair.bytes());
    pair.sent().writeTo(out);
    pair.signal().writeTo(out);
    rows.put(keyOf(task.id(), number), out.done());
    rows.put(
        keyOfId(task.id(), pair.sent().name()),
        new BinaryWriter(Integer.BYTES).i32(Requests.checksumIn(pair.sent())).done());
    count(task, pair, 1);
  }

  private void count(TaskRow task, Pair pair, int sign) {
    Account account = new Account(task.kind(), true);
    space.add(account, sign * spaceOf(pair));
    LargeValue.referredBy(pair.signal().result()).ifPresent(it -> values.use(it, account, sign));
  }

  /** Returns the space that a signal takes, which is the same as in a history. */
  public static long spaceOf(Pair pair) {
    return (long) History.bytesOf(pair.sent()) + History.bytesOf(pair.signal());
  }
}
