package dev.mesh.protocols.tasks.ended;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The ended tasks that are kept whole, each in a row of its own. A large record is a second row,
 * which lists do not read.
 */
public final class Archive {
  private static final int MAX_INLINE_BYTES = 2 * 1024;

  /**
   * An archived task.
   *
   * @param at when the task ended, by the steady clock
   * @param page the page that has its id
   * @param isOnPage whether that page has its previews, too, and decides how long the task is kept
   * @param bytes the size of its whole record
   */
  public record Entry(TaskRecord record, long at, int page, boolean isOnPage, int bytes) {}

  private final BufferedRows rows;

  /** False if no task is archived, which spares each new task a read. */
  private boolean mayHaveRows;

  Archive(BufferedRows rows) {
    this.rows = rows;
    this.mayHaveRows = !rows.first(Table.ARCHIVE.key(), 1).isEmpty();
  }

  public boolean mayHaveAny() {
    return mayHaveRows;
  }

  /** Returns a task, perhaps with no more than {@link TaskRecord#briefWithState}. */
  public Optional<Entry> findBrief(String id) {
    return mayHaveRows
        ? rows.get(Table.ARCHIVE.key().endingIn(id)).map(Archive::decode)
        : Optional.empty();
  }

  public Optional<Entry> find(String id) {
    return findBrief(id).map(this::whole);
  }

  private static Entry decode(Bytes row) {
    BinaryReader in = new BinaryReader(row);
    return new Entry(TaskRecord.fromBytes(in.bytes()), in.i64(), in.i32(), in.flag(), in.i32());
  }

  Entry whole(Entry it) {
    return it.bytes() <= MAX_INLINE_BYTES
        ? it
        : new Entry(
            TaskRecord.fromBytes(rows.get(dataKey(it)).orElseThrow()),
            it.at(),
            it.page(),
            it.isOnPage(),
            it.bytes());
  }

  private static Key dataKey(Entry it) {
    return Table.ARCHIVE_DATA.key().endingIn(it.record().id());
  }

  /** Visits all tasks. This reads the whole table. */
  public void forEach(Consumer<Entry> visitor) {
    forEach(id -> true, visitor);
  }

  /** Visits the tasks with some ids, and decodes no other. */
  public void forEach(Predicate<String> isWanted, Consumer<Entry> visitor) {
    rows.forEach(
        Table.ARCHIVE.key(),
        (key, row) -> {
          if (isWanted.test(idIn(key))) {
            visitor.accept(whole(decode(row)));
          }
        });
  }

  /** Visits the ids of all tasks. */
  public void forEachId(Consumer<String> visitor) {
    rows.forEach(Table.ARCHIVE.key(), (key, row) -> visitor.accept(idIn(key)));
  }

  private static String idIn(Key key) {
    return key.endingAfter(Table.ARCHIVE.key(), 0);
  }

  public void add(Entry it) {
    TaskRecord head = it.record();
    if (it.bytes() > MAX_INLINE_BYTES) {
      rows.add(dataKey(it), head.toBytes());
      head = head.briefWithState();
    }
    rows.add(Table.ARCHIVE.key().endingIn(head.id()), encode(head, it, it.isOnPage()));
    mayHaveRows = true;
  }

  /** Notes that a task from {@link #findBrief} is no longer on its page. */
  public void leavePage(Entry brief) {
    rows.put(
        Table.ARCHIVE.key().endingIn(brief.record().id()), encode(brief.record(), brief, false));
  }

  private static Bytes encode(TaskRecord head, Entry it, boolean isOnPage) {
    BinaryWriter out = new BinaryWriter(head.bytes()).bytes(head::writeTo);
    return out.i64(it.at()).i32(it.page()).flag(isOnPage).i32(it.bytes()).done();
  }

  public void remove(Entry it) {
    rows.delete(Table.ARCHIVE.key().endingIn(it.record().id()));
    if (it.bytes() > MAX_INLINE_BYTES) {
      rows.delete(dataKey(it));
    }
  }
}
