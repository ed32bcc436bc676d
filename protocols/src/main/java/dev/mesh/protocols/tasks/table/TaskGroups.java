package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ended.EndedTasks;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.TaskGroup;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Row;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;

/**
 * The task groups of a ledger. A group exists from its first task until the ledger no longer keeps
 * any of its tasks.
 */
public final class TaskGroups {
  /**
   * A group as it is stored.
   *
   * @param keptFailures the number of its failed tasks that still have a row
   */
  private record Stored(TaskGroup group, int keptFailures) {
    static final Stored EMPTY = new Stored(TaskGroup.EMPTY, 0);

    /** Returns whether the group ends with its last page. */
    boolean hasOnlyPages() {
      return group.open() == 0 && keptFailures == 0;
    }
  }

  private final BufferedRows rows;
  private final EndedTasks ended;

  /** The groups that are being cancelled, each with the order below which its tasks must end. */
  private final RoundRobinJobs cancels;

  public TaskGroups(BufferedRows rows, EndedTasks ended) {
    this.rows = rows;
    this.ended = ended;
    this.cancels = new RoundRobinJobs(rows, Table.CANCELS);
  }

  public Optional<TaskGroup> get(String name) {
    return read(name).filter(this::isKept).map(Stored::group);
  }

  private boolean isKept(Stored it) {
    return !it.hasOnlyPages() || ended.isKept(it.group().lastPage());
  }

  private Optional<Stored> read(String name) {
    return rows.get(Table.GROUPS.key().endingIn(name)).map(TaskGroups::decode);
  }

  private static Stored decode(Bytes value) {
    BinaryReader in = new BinaryReader(value);
    return new Stored(TaskGroup.readFrom(in), in.i32());
  }

  /** Reads at most {@code limit} rows. A group that waits for {@link #sweep} has no tasks. */
  public Map<String, TaskGroup> page(String prefix, String after, int limit) {
    Key table = Table.GROUPS.key();
    Key first = table.endingIn(prefix);
    Key from = Collections.max(List.of(first, table.endingIn(after).next()));
    Map<String, TaskGroup> page = new HashMap<>();
    for (Row row : rows.first(from, first.end(), limit)) {
      Stored stored = decode(row.value());
      page.put(row.key().endingAfter(table, 0), isKept(stored) ? stored.group() : TaskGroup.EMPTY);
    }
    return page;
  }

  /** Visits all groups. This reads the whole table. */
  public void forEach(BiConsumer<String, TaskGroup> visitor) {
    Key table = Table.GROUPS.key();
    rows.forEach(
        table,
        (key, value) -> {
          if (isKept(decode(value))) {
            visitor.accept(key.endingAfter(table, 0), decode(value).group());
          }
        });
  }

  /** Changes the group of a task, if the task has one. */
  public void update(TaskRow task, int moreFailures, UnaryOperator<TaskGroup> change) {
    task.spec().group().ifPresent(name -> update(name, moreFailures, change));
  }

  public void update(String name, int moreFailures, UnaryOperator<TaskGroup> change) {
    Optional<Stored> stored = read(name);
    stored.filter(Stored::hasOnlyPages).ifPresent(it -> rows.delete(endKey(name, it)));
    Stored before = stored.filter(this::isKept).orElse(Stored.EMPTY);
    Stored after = new Stored(change.apply(before.group()), before.keptFailures() + moreFailures);
    BinaryWriter out = new BinaryWriter(32);
    after.group().writeTo(out);
    rows.put(Table.GROUPS.key().endingIn(name), out.i32(after.keptFailures()).done());
    if (after.hasOnlyPages()) {
      rows.add(endKey(name, after), Bytes.EMPTY);
    }
  }

  private static Key endKey(String name, Stored it) {
    return Table.GROUP_ENDS.key().plus(it.group().lastPage()).endingIn(name);
  }

  public void beginCancel(String name, long order, String caller) {
    BinaryWriter row = new BinaryWriter(Long.BYTES).i64(order);
    cancels.put(name, (caller.isEmpty() ? row : row.text(caller)).done());
  }

  /** Returns the name of the caller who is cancelling a group, if the call has named one. */
  public Optional<String> cancellerOf(String name) {
    return cancels
        .get(name)
        .filter(row -> row.length() > Long.BYTES)
        .map(row -> new BinaryReader(row.slice(Long.BYTES, row.length() - Long.BYTES)).text());
  }

  /** Ends a cancel, unless a later one has taken its place. Returns whether the cancel is over. */
  public boolean endCancel(String name, long order) {
    boolean isOver = cancelOf(name).filter(latest -> latest > order).isEmpty();
    if (isOver) {
      cancels.remove(name);
    }
    return isOver;
  }

  /** Returns the order below which the tasks of a group must be cancelled. */
  public Optional<Long> cancelOf(String name) {
    return cancels.get(name).map(it -> new BinaryReader(it).i64());
  }

  /** Returns the groups that are being cancelled, see {@link Change.CancelGroup}. */
  public List<String> cancelled() {
    List<String> names = new ArrayList<>();
    cancels.forEach((name, order) -> names.add(name));
    return names;
  }

  /** Returns the first rows that mark a group as over. */
  public List<Row> over(int limit) {
    Key table = Table.GROUP_ENDS.key();
    return rows.first(table, table.plus(ended.bounds().firstKept()), limit);
  }

  public void sweep(int limit) {
    for (Row end : over(limit)) {
      rows.delete(end.key());
      rows.delete(Table.GROUPS.key().endingIn(end.key().endingAfter(Table.GROUP_ENDS.key(), 1)));
    }
  }
}
