package dev.mesh.persistence.machine.memory;

import dev.mesh.persistence.machine.GroupView;
import dev.mesh.persistence.machine.memory.MemoryQuery.ChangesPage;
import dev.mesh.protocols.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Collects one page of changes for a watcher. Only the latest value of a key is stored. Therefore a
 * put is left out if the key was changed later, and a deletion is left out if the key exists again.
 */
final class ChangesScan implements GroupView.Visitor {
  /**
   * The maximum number of changes read for one page. This limits the work when most changes are in
   * namespaces other than the watched one.
   */
  private static final int MAX_READ = 4096;

  private final GroupView view;
  private final MemoryQuery.Changes query;
  private final List<MemoryChange> found = new ArrayList<>();
  private long upTo;
  private int read;
  private long bytes;
  private boolean more;

  ChangesScan(GroupView view, MemoryQuery.Changes query) {
    this.view = view;
    this.query = query;
    this.upTo = query.since();
  }

  @Override
  public boolean visit(byte[] key, Bytes value) {
    long revision = MemoryKeys.revisionOfChange(key);
    MemoryChange.Row row = MemoryChange.Row.decode(value);
    if (row.namespace().equals(query.namespace()) && row.key().startsWith(query.prefix())) {
      Optional<MemoryChange> change = change(row, revision);
      bytes += change.map(MemoryChange::size).orElse(0);
      if (!found.isEmpty() && bytes > query.maxBytes()) {
        more = true;
        return false;
      }
      change.ifPresent(found::add);
    }
    upTo = revision;
    more = ++read == MAX_READ;
    return !more;
  }

  /** Returns the change, or nothing if it is left out. */
  private Optional<MemoryChange> change(MemoryChange.Row row, long revision) {
    Optional<MemoryEntry> now = MemoryQueries.entry(view, row.namespace(), row.key());
    boolean put = row.kind() == MemoryChange.Kind.PUT;
    boolean changedAgain = put ? now.isEmpty() : now.isPresent();
    if (changedAgain || now.filter(entry -> entry.version() != revision).isPresent()) {
      return Optional.empty();
    }
    return Optional.of(new MemoryChange(row.kind(), row.key(), revision, now));
  }

  ChangesPage page() {
    return new ChangesPage(false, upTo, more, found);
  }
}
