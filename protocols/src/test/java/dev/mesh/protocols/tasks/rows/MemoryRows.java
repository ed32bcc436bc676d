package dev.mesh.protocols.tasks.rows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** A disk in a sorted map. */
public final class MemoryRows implements Rows {
  public final NavigableMap<Key, Bytes> rows = new TreeMap<>();

  /** The number of rows that were read. */
  public long reads;

  @Override
  public Optional<Bytes> get(Key key) {
    reads++;
    return Optional.ofNullable(rows.get(key));
  }

  @Override
  public void scan(Key from, Key to, boolean backwards, Visitor visitor) {
    NavigableMap<Key, Bytes> range = rows.subMap(from, true, to, false);
    for (Map.Entry<Key, Bytes> row : (backwards ? range.descendingMap() : range).entrySet()) {
      reads++;
      if (!visitor.visit(row.getKey(), row.getValue())) {
        return;
      }
    }
  }

  public void write(Key key, Optional<Bytes> value) {
    value.ifPresentOrElse(it -> rows.put(key, it), () -> rows.remove(key));
  }

  /** Writes a checkpoint of a state that reads from this disk. */
  public void store(LedgerState state) {
    state.checkpoint(this::write);
    state.checkpointWritten();
  }

  public int size(Table table) {
    return rows.subMap(table.key(), table.key().end()).size();
  }
}
