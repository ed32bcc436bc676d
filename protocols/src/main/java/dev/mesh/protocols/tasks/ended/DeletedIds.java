package dev.mesh.protocols.tasks.ended;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.forms.Form;
import dev.mesh.protocols.tasks.forms.Forms;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Row;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.LedgerId;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * The ids of the tasks that were deleted before a retention that a user has named. They are on the
 * disk, and keep a repeated submission from running again. Times are by the steady clock.
 */
public final class DeletedIds {

  /** The size of an id's two rows without their texts. */
  private static final int ROW_BYTES = 48;

  /**
   * The ids of one kind.
   *
   * @param ids without those of requests
   * @param firstEnd none of their tasks ended earlier
   * @param deletedAt when the latest task was deleted
   * @param forgottenAt when an id was last forgotten before its time; 0 if none was
   */
  public record Tally(long ids, long bytes, long firstEnd, long deletedAt, long forgottenAt) {

    private static final Tally NONE = new Tally(0, 0, Long.MAX_VALUE, 0, 0);
  }

  /** The end of a deleted task. */
  public record Deleted(String kind, long at, boolean hasCompleted) {}

  private static final Form<Tally> TALLY = new Forms().of(Tally.class);
  private static final Form<Deleted> DELETED = new Forms().of(Deleted.class);

  private final BufferedRows rows;
  private final SortedMap<String, Tally> byKind = new TreeMap<>();

  DeletedIds(BufferedRows rows) {
    this.rows = rows;
    Key table = Table.DELETED_COUNTS.key();
    rows.forEach(
        table,
        (key, row) -> byKind.put(key.endingAfter(table, 0), TALLY.read(new BinaryReader(row))));
  }

  public SortedMap<String, Tally> byKind() {
    return Collections.unmodifiableSortedMap(byKind);
  }

  /** Returns the end of a task that was deleted early. Reads no row while there is no such task. */
  public Optional<Deleted> find(String id) {
    return byKind.isEmpty()
        ? Optional.empty()
        : rows.get(Table.DELETED_IDS.key().endingIn(id))
            .map(it -> DELETED.read(new BinaryReader(it)));
  }

  /**
   * Returns the id under which a signal, or a request to start a task again, is kept. It has the
   * ledger of that task, and a space, which no id of a task has.
   */
  public static String ofRequest(String task, long hash) {
    return task + ": " + Long.toHexString(hash);
  }

  private static int tasksIn(String id) {
    return id.contains(" ") ? 0 : 1;
  }

  public void add(String id, Deleted task, long now) {
    remove(id);
    rows.add(Table.DELETED_IDS.key().endingIn(id), bytesOf(DELETED, task));
    rows.add(byTime(task.kind()).plus(task.at()).endingIn(id), Bytes.EMPTY);
    update(
        task.kind(),
        it ->
            new Tally(
                it.ids + tasksIn(id),
                it.bytes + sizeOf(id, task),
                Math.min(it.firstEnd, task.at()),
                Math.max(it.deletedAt, now),
                it.forgottenAt));
  }

  void remove(String id) {
    Deleted task = find(id).orElse(null);
    if (task != null) {
      rows.delete(Table.DELETED_IDS.key().endingIn(id));
      rows.delete(byTime(task.kind()).plus(task.at()).endingIn(id));
      update(
          task.kind(),
          it ->
              new Tally(
                  it.ids - tasksIn(id),
                  it.bytes - sizeOf(id, task),
                  it.firstEnd,
                  it.deletedAt,
                  it.forgottenAt));
    }
  }

  /**
   * Forgets the oldest ids of a kind.
   *
   * @param limit the most ids to forget
   * @param upTo the latest end to forget
   * @param retention how long the ids should stay
   */
  public void forget(String kind, int limit, long upTo, long retention, long now) {
    Key all = byTime(kind);
    Tally before = byKind.getOrDefault(kind, Tally.NONE);
    // A small space must not lose all its ids in one lot.
    int left = upTo > now - retention ? (int) Math.min(limit, 1 + before.ids / 10) : limit;
    for (Row row : rows.first(all.plus(before.firstEnd), all.end(), left + 1)) {
      long at = row.key().partsAfter(all).i64();
      boolean goes = at <= upTo && left > 0;
      boolean isEarly = goes && at > now - retention;
      update(
          kind,
          it -> new Tally(it.ids, it.bytes, at, it.deletedAt, isEarly ? now : it.forgottenAt));
      if (!goes) {
        return;
      }
      remove(row.key().endingAfter(all, 1));
      left--;
    }
  }

  /** Takes over the ids of another ledger that belong here, for a restore. */
  public void copy(DeletedIds source, LedgerId ledger, long offset, Runnable afterEach) {
    Key table = Table.DELETED_IDS.key();
    source.rows.forEach(
        table,
        (key, row) -> {
          String id = key.endingAfter(table, 0);
          Deleted it = DELETED.read(new BinaryReader(row));
          if (ledger.keeps(id)) {
            long deletedAt = source.byKind.get(it.kind).deletedAt + offset;
            add(id, new Deleted(it.kind, it.at + offset, it.hasCompleted), deletedAt);
            afterEach.run();
          }
        });
  }

  private void update(String kind, UnaryOperator<Tally> change) {
    Key key = Table.DELETED_COUNTS.key().endingIn(kind);
    Tally next = change.apply(byKind.getOrDefault(kind, Tally.NONE));
    if (next.bytes == 0) {
      byKind.remove(kind);
      rows.delete(key);
    } else {
      byKind.put(kind, next);
      rows.put(key, bytesOf(TALLY, next));
    }
  }

  private static Key byTime(String kind) {
    return Table.DELETED_BY_TIME.key().plus(kind);
  }

  private static long sizeOf(String id, Deleted task) {
    return ROW_BYTES + 2L * (id.length() + task.kind.length());
  }

  private static <T> Bytes bytesOf(Form<T> form, T value) {
    BinaryWriter out = new BinaryWriter(64);
    form.write(value, out);
    return out.done();
  }
}
