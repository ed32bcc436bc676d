package dev.mesh.testkit.workflow;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Rows;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** A ledger's disk in the heap, for one thread. */
final class HeapRows implements Rows {
  private final NavigableMap<Key, Bytes> rows = new TreeMap<>();

  @Override
  public Optional<Bytes> get(Key key) {
    return Optional.ofNullable(rows.get(key));
  }

  @Override
  public void scan(Key from, Key to, boolean backwards, Visitor visitor) {
    NavigableMap<Key, Bytes> range = rows.subMap(from, true, to, false);
    for (Map.Entry<Key, Bytes> row : (backwards ? range.descendingMap() : range).entrySet()) {
      if (!visitor.visit(row.getKey(), row.getValue())) {
        break;
      }
    }
  }

  void write(Key key, Optional<Bytes> value) {
    rows.compute(key, (any, old) -> value.orElse(null));
  }
}
