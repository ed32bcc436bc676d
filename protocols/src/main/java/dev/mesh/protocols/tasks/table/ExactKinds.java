package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The kinds whose latest task has begun as an exact one, or that a worker has declared exact since.
 * All are in the heap.
 */
public final class ExactKinds {
  public static final int MAX = 10_000;

  private final BufferedRows rows;
  private final SortedSet<String> kinds = new TreeSet<>();

  public ExactKinds(BufferedRows rows) {
    this.rows = rows;
    rows.forEach(Table.EXACT_KINDS.key(), (key, kind) -> kinds.add(kind.asUtf8()));
  }

  /** Returns whether a task is exact, or has not begun and is of such a kind. */
  public boolean covers(String kind, History history) {
    return history.isExact() || (!history.hasBegun() && kinds.contains(kind));
  }

  /** Learns from the first entries that a handler stores. */
  public void follow(String kind, History before, History after) {
    if (after.isExact() && !before.isExact()) {
      add(kind);
    } else if (after.hasBegun() && !before.hasBegun() && kinds.remove(kind)) {
      rows.delete(Table.EXACT_KINDS.key().plus(kind));
    }
  }

  /** Takes the kinds of another ledger over, for a restore. */
  public void copy(ExactKinds source) {
    source.kinds.forEach(this::add);
  }

  /** Adds a kind. Returns false if there is no room for it. */
  public boolean add(String kind) {
    if (kinds.size() < MAX && kinds.add(kind)) {
      rows.put(Table.EXACT_KINDS.key().plus(kind), Bytes.utf8(kind));
    }
    return kinds.contains(kind);
  }
}
