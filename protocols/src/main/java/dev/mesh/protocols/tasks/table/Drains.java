package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.activity.WorkerName;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/** The programs outside the mesh that an operator has drained. All are in the heap. */
public final class Drains {
  public static final int MAX = 1_000;

  private final BufferedRows rows;
  private final SortedSet<String> names = new TreeSet<>();

  public Drains(BufferedRows rows) {
    this.rows = rows;
    rows.forEach(Table.DRAINS.key(), (key, name) -> names.add(name.asUtf8()));
  }

  /** Returns whether a program is drained, alone or with all others of its name. */
  public boolean covers(WorkerName worker) {
    return !names.isEmpty() && (names.contains(worker.name()) || names.contains(worker.text()));
  }

  /** Returns the names in alphabetical order. */
  public List<String> all() {
    return List.copyOf(names);
  }

  /** Adds a name, and returns false if there is no room for one more. */
  public boolean add(String name) {
    if (names.size() < MAX && names.add(name)) {
      rows.put(Table.DRAINS.key().plus(name), Bytes.utf8(name));
    }
    return names.contains(name);
  }

  /** Removes a name, with the drains of its single instances. */
  public void remove(String name) {
    for (String it : all()) {
      if (it.equals(name) || it.startsWith(name + "@")) {
        names.remove(it);
        rows.delete(Table.DRAINS.key().plus(it));
      }
    }
  }
}
