package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The kinds that keep the rules of release 0.4, see {@link Compat}. All are in the heap. A rule
 * that contradicts the manual of 0.4 asks {@link #has} instead of the entry. A kind may change
 * sides while its tasks are open, so such a rule must accept the rows of both.
 */
public final class CompatKinds {
  private final BufferedRows rows;
  private final CurrentEntry entry;
  private final SortedSet<String> kinds = new TreeSet<>();

  public CompatKinds(BufferedRows rows, CurrentEntry entry) {
    this.rows = rows;
    this.entry = entry;
    rows.forEach(Table.COMPAT_KINDS.key(), (key, kind) -> kinds.add(kind.asUtf8()));
  }

  /** Returns whether the present entry has such a behaviour for the tasks of a kind. */
  public boolean has(String kind, Behaviour behaviour) {
    return entry.has(behaviour) && !contains(kind);
  }

  public boolean contains(String kind) {
    return kinds.contains(kind);
  }

  /** Returns the kinds in alphabetical order. */
  public List<String> all() {
    return List.copyOf(kinds);
  }

  /** Adds or removes a kind. Returns false if there is no room for one more. */
  public boolean set(String kind, Compat compat) {
    if (compat != Compat.RELEASE_04) {
      kinds.remove(kind);
      rows.delete(Table.COMPAT_KINDS.key().plus(kind));
    } else if (!contains(kind) && kinds.size() >= Compat.MAX_KINDS) {
      return false;
    } else {
      add(kind);
    }
    return true;
  }

  /** Takes the kinds of another ledger over, for a restore. */
  public void copy(CompatKinds source) {
    source.kinds.forEach(this::add);
  }

  private void add(String kind) {
    kinds.add(kind);
    rows.put(Table.COMPAT_KINDS.key().plus(kind), Bytes.utf8(kind));
  }
}
