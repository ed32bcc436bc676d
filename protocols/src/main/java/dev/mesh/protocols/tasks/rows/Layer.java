package dev.mesh.protocols.tasks.rows;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Changes to rows, by table. A checkpoint adds thousands of rows that nobody scans before they are
 * written, so a table is sorted only from its first scan on.
 */
final class Layer<V> {
  private final Map<Byte, Map<Key, V>> tables = new TreeMap<>();

  /** Returns the changes to the table of a key. */
  Map<Key, V> tableOf(Key key) {
    return tables.computeIfAbsent(key.array()[0], any -> new LinkedHashMap<>());
  }

  /** Returns the changes in {@code [from, to)}, which must not span tables. */
  NavigableMap<Key, V> range(Key from, Key to) {
    Map<Key, V> table = tableOf(from);
    NavigableMap<Key, V> sorted = table instanceof TreeMap<Key, V> it ? it : new TreeMap<>(table);
    tables.put(from.array()[0], sorted);
    return sorted.subMap(from, true, to, false);
  }

  int size() {
    int size = 0;
    for (Map<Key, V> table : tables.values()) {
      size += table.size();
    }
    return size;
  }

  void forEach(BiConsumer<Key, V> visitor) {
    tables.values().forEach(table -> table.forEach(visitor));
  }
}
