package dev.mesh.protocols.tasks.queues;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TenantUse;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Counts the open tasks of each tenant and kind, in rows. */
public final class TenantTable {

  private final BufferedRows rows;

  public TenantTable(BufferedRows rows) {
    this.rows = rows;
  }

  private static Key keyOf(String kind, String tenant) {
    return Table.TENANTS.key().plus(kind).endingIn(tenant);
  }

  /** Sorts by the power of two, so that a row moves only when its number has doubled or halved. */
  private static Key sizeKeyOf(TenantUse use) {
    return sectionOf(use).endingIn(use.tenant());
  }

  private static Key sectionOf(TenantUse use) {
    return Table.TENANTS_BY_SIZE
        .key()
        .plus(Long.numberOfLeadingZeros(use.tasks()))
        .plus(use.kind());
  }

  public TenantUse get(String kind, String tenant) {
    return read(keyOf(kind, tenant)).orElse(new TenantUse(kind, tenant, 0, 0));
  }

  private Optional<TenantUse> read(Key key) {
    return rows.get(key).map(it -> TenantUse.readFrom(new BinaryReader(it)));
  }

  /** Returns some tenants. No other tenant has twice as many tasks as any of these. */
  public List<TenantUse> largest(int limit) {
    return firstBySize(Table.TENANTS_BY_SIZE.key(), Table.TENANTS_BY_SIZE.key().end(), limit);
  }

  /** Does the same among the tenants with a prefix. It seeks twice for each size of each kind. */
  public List<TenantUse> largest(String prefix, int limit) {
    List<TenantUse> found = new ArrayList<>();
    List<TenantUse> next = largest(1);
    while (!next.isEmpty() && found.size() < limit) {
      Key section = sectionOf(next.get(0));
      Key wanted = section.endingIn(prefix);
      found.addAll(firstBySize(wanted, wanted.end(), limit - found.size()));
      next = firstBySize(section.end(), Table.TENANTS_BY_SIZE.key().end(), 1);
    }
    return found;
  }

  private List<TenantUse> firstBySize(Key from, Key to, int limit) {
    return rows.first(from, to, limit).stream()
        .map(it -> read(Key.wrap(it.value().toArray())).orElseThrow())
        .toList();
  }

  public static long bytesOf(TaskRow task) {
    return task.record().isOpen() ? TaskRecord.bytes(task.id(), task.record().content()) : 0;
  }

  /** Follows a change of a task. */
  public void update(Optional<TaskRow> before, TaskRow after) {
    if (after.spec().tenant().isEmpty()) {
      return;
    }
    long was = before.map(TenantTable::bytesOf).orElse(0L);
    long is = bytesOf(after);
    if (was != is) {
      TenantUse old = get(after.kind(), after.spec().tenant().get().name());
      write(old, old.plus((long) Long.signum(is) - Long.signum(was), is - was));
    }
  }

  private void write(TenantUse old, TenantUse next) {
    Key key = keyOf(old.kind(), old.tenant());
    boolean moves = Long.highestOneBit(old.tasks()) != Long.highestOneBit(next.tasks());
    if (old.tasks() > 0) {
      rows.delete(key);
      if (moves) {
        rows.delete(sizeKeyOf(old));
      }
    }
    if (next.tasks() > 0) {
      BinaryWriter out = new BinaryWriter(64);
      next.writeTo(out);
      rows.add(key, out.done());
      if (moves) {
        rows.add(sizeKeyOf(next), Bytes.wrap(key.array()));
      }
    }
  }
}
