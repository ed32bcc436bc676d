package dev.mesh.protocols.tasks.values;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.table.Backfill;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Counts the space of the failed tasks that block keys or are stuck, from {@link
 * Behaviour#KEY_SPACE} on. These tasks are never dropped, so the leader leaves their space out when
 * it makes room.
 */
public final class BlockedHeads {

  /**
   * The space of some heads.
   *
   * @param records their part of the size of the failed tasks
   * @param attachments their part of {@link Space#kept}: streams, and each large value once
   */
  public record Use(long records, long attachments) {
    public static final Use NONE = new Use(0, 0);

    public Use plus(Use other) {
      return new Use(records + other.records, attachments + other.attachments);
    }

    public long bytes() {
      return records + attachments;
    }

    private Bytes toBytes() {
      return new BinaryWriter(16).i64(records).i64(attachments).done();
    }

    private static Use fromBytes(Bytes row) {
      BinaryReader in = new BinaryReader(row);
      return new Use(in.i64(), in.i64());
    }
  }

  private final BufferedRows rows;
  private final CurrentEntry entry;
  private final Streams streams;
  private final Backfill backfill;
  private final Map<String, Use> byKind = new TreeMap<>();

  public BlockedHeads(BufferedRows rows, CurrentEntry entry, Streams streams) {
    this.rows = rows;
    this.entry = entry;
    this.streams = streams;
    this.backfill = new Backfill(rows, entry, Table.BLOCKED_KEYS);
    Key table = Table.BLOCKED_BYTES.key();
    rows.forEach(table, (key, row) -> byKind.put(key.endingAfter(table, 0), Use.fromBytes(row)));
  }

  public Use of(String kind) {
    return byKind.getOrDefault(kind, Use.NONE);
  }

  public Use total() {
    return byKind.values().stream().reduce(Use.NONE, Use::plus);
  }

  public Backfill backfill() {
    return backfill;
  }

  private static Key keyOf(TaskRow head) {
    return Table.BLOCKED_SIZES.key().endingIn(head.id());
  }

  public boolean isCounted(TaskRow head) {
    return rows.get(keyOf(head)).isPresent();
  }

  /** Counts a task if it blocks its key or is stuck. */
  public void added(TaskRow task) {
    if (task.needsOperator() && entry.ledgerHas(Behaviour.KEY_SPACE) && !isCounted(task)) {
      Use own = new Use(task.record().bytes(), streams.bytesOf(task.id()));
      rows.add(keyOf(task), own.toBytes());
      count(task, own, 1);
    }
  }

  public void removed(TaskRow task) {
    Optional<Bytes> own = task.needsOperator() ? rows.get(keyOf(task)) : Optional.empty();
    if (own.isPresent()) {
      rows.delete(keyOf(task));
      count(task, Use.fromBytes(own.get()), -1);
    }
  }

  private void count(TaskRow head, Use own, int sign) {
    long attachments = own.attachments();
    for (LargeValue value : head.record().largeValues()) {
      attachments += isFirstOrLastUse(head.kind(), value, sign) ? value.length() : 0;
    }
    Use sum = of(head.kind()).plus(new Use(sign * own.records(), sign * attachments));
    Key row = Table.BLOCKED_BYTES.key().endingIn(head.kind());
    if (sum.equals(Use.NONE)) {
      byKind.remove(head.kind());
      rows.delete(row);
    } else {
      byKind.put(head.kind(), sum);
      rows.put(row, sum.toBytes());
    }
  }

  /** Counts one more use of a value, or one less. */
  private boolean isFirstOrLastUse(String kind, LargeValue value, int sign) {
    Key row = Table.BLOCKED_VALUES.key().plus(kind).endingIn(value.name());
    int before = rows.get(row).map(it -> new BinaryReader(it).i32()).orElse(0);
    int after = before + sign;
    if (after == 0) {
      rows.delete(row);
    } else {
      rows.put(row, new BinaryWriter(Integer.BYTES).i32(after).done());
    }
    return before == 0 || after == 0;
  }

  /** Counts one lot of the heads from before the behaviour. */
  public void countOld(long lotBytes, TaskStore tasks) {
    backfill.goOn(
        lotBytes,
        (key, id) -> {
          TaskRow head = tasks.find(id.asUtf8()).orElseThrow();
          added(head);
          return head.weight();
        });
  }
}
