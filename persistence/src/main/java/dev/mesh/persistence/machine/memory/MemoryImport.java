package dev.mesh.persistence.machine.memory;

import dev.mesh.persistence.machine.GroupChanges;
import dev.mesh.protocols.Bytes;

/**
 * Fills the empty memory of a group with entries that keep their versions, which no {@link
 * MemoryCommand} can do. The group's machine must not be open. Not thread-safe.
 */
public final class MemoryImport {
  private MemoryTotals totals = MemoryTotals.ofStored(null);

  /** Adds an entry. Each key may be added only once. */
  public void add(String namespace, String key, MemoryEntry entry, GroupChanges changes) {
    byte[] row = MemoryKeys.entry(namespace, key);
    changes.put(row, entry.encode());
    Lifetime lifetime = entry.lifetime();
    if (lifetime.expires()) {
      changes.put(MemoryKeys.expiry(lifetime.expiresAtMillis(), namespace, key), Bytes.EMPTY);
    }
    lifetime
        .session()
        .ifPresent(id -> changes.put(MemoryKeys.binding(id, namespace, key), Bytes.EMPTY));
    totals = totals.replaced(row, null, entry);
  }

  /**
   * Stores the totals.
   *
   * @param revision the number of changes so far; at least the highest version of an entry
   */
  public void finish(long revision, GroupChanges changes) {
    changes.put(
        MemoryKeys.totals(), new MemoryTotals(revision, totals.keys(), totals.bytes()).encode());
  }
}
