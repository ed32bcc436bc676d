package dev.mesh.persistence.machine.memory;

import dev.mesh.persistence.machine.GroupStore;
import dev.mesh.persistence.machine.GroupView;
import dev.mesh.persistence.machine.memory.MemoryCommand.Due;
import dev.mesh.persistence.machine.memory.MemoryQuery.ChangesPage;
import dev.mesh.persistence.machine.memory.MemoryQuery.DuePage;
import dev.mesh.persistence.machine.memory.MemoryQuery.Found;
import dev.mesh.persistence.machine.memory.MemoryQuery.Keyed;
import dev.mesh.persistence.machine.memory.MemoryQuery.Page;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Answers {@link MemoryQuery}s from the stored state, each from one frozen view. Thread-safe. Reads
 * from disk.
 */
final class MemoryQueries {
  private final GroupStore store;

  MemoryQueries(GroupStore store) {
    this.store = store;
  }

  Bytes answer(Bytes encoded) {
    MemoryQuery query = MemoryQuery.decode(encoded);
    try (GroupView view = store.view()) {
      return switch (query) {
        case MemoryQuery.Get it -> new Found(entry(view, it.namespace(), it.key())).encode();
        case MemoryQuery.Entries it -> entries(view, it).encode();
        case MemoryQuery.Changes it -> changes(view, it).encode();
        case MemoryQuery.Expired it -> expired(view, it).encode();
        case MemoryQuery.Totals _ -> totals(view).encode();
        case MemoryQuery.Sessions it -> new BinaryWriter(64).texts(sessions(view, it)).done();
        case MemoryQuery.BoundTo it -> boundTo(view, it).encode();
        case MemoryQuery.ChangedKeys it -> changedKeys(view, it).encode();
        case MemoryQuery.Stamped it -> StampedEntry.encodeAll(stamped(view, it));
        case MemoryQuery.Namespaces it -> new BinaryWriter(64).texts(namespaces(view, it)).done();
      };
    }
  }

  static Optional<MemoryEntry> entry(GroupView view, String namespace, String key) {
    return Optional.ofNullable(view.get(MemoryKeys.entry(namespace, key))).map(MemoryEntry::decode);
  }

  private static MemoryTotals totals(GroupView view) {
    return MemoryTotals.ofStored(view.get(MemoryKeys.totals()));
  }

  private static Page entries(GroupView view, MemoryQuery.Entries query) {
    List<Keyed> found = new ArrayList<>();
    long[] bytes = {0};
    boolean[] more = {false};
    byte[] first = MemoryKeys.entry(query.namespace(), query.prefix());
    byte[] after = MemoryKeys.after(MemoryKeys.entry(query.namespace(), query.after()));
    view.scan(
        Arrays.compareUnsigned(first, after) < 0 ? after : first,
        MemoryKeys.entriesEnd(query.namespace(), query.prefix()),
        (row, value) -> {
          bytes[0] += row.length + value.length();
          more[0] =
              found.size() >= query.limit() || (!found.isEmpty() && bytes[0] > query.maxBytes());
          if (!more[0]) {
            found.add(new Keyed(MemoryKeys.keyOfEntry(row), MemoryEntry.decode(value)));
          }
          return !more[0];
        });
    return new Page(totals(view).revision(), more[0], found);
  }

  private static ChangesPage changes(GroupView view, MemoryQuery.Changes query) {
    long lastRevision = totals(view).revision();
    if (query.since() < lastRevision - MemoryMachine.CHANGES_KEPT) {
      return new ChangesPage(true, lastRevision, false, List.of());
    }
    ChangesScan scan = new ChangesScan(view, query);
    view.scan(MemoryKeys.change(query.since() + 1), MemoryKeys.changesEnd(), scan);
    return scan.page();
  }

  private static DuePage expired(GroupView view, MemoryQuery.Expired query) {
    List<Due> due = new ArrayList<>();
    view.scan(
        MemoryKeys.expiriesFrom(0),
        MemoryKeys.expiriesFrom(query.nowMillis() + 1),
        (row, empty) -> {
          due.add(MemoryKeys.dueOfExpiry(row));
          return due.size() < query.limit();
        });
    return new DuePage(due);
  }

  private static List<StampedEntry> stamped(GroupView view, MemoryQuery.Stamped query) {
    List<StampedEntry> found = new ArrayList<>();
    view.scan(
        query
            .after()
            .map(last -> MemoryKeys.after(MemoryKeys.stamp(last)))
            .orElse(MemoryKeys.stampsFrom(query.fromMillis())),
        MemoryKeys.stampsFrom(Long.MAX_VALUE),
        (row, empty) -> {
          found.add(MemoryKeys.entryOfStamp(row));
          return found.size() < query.limit();
        });
    return found;
  }

  /** Lists the sessions that entries are bound to. Reads only the first row of each session. */
  private static List<String> sessions(GroupView view, MemoryQuery.Sessions query) {
    List<String> found = new ArrayList<>();
    for (int scans = 0; scans == found.size() && scans < query.limit(); scans++) {
      view.scan(
          MemoryKeys.bindingsAfter(found.isEmpty() ? query.after() : found.get(scans - 1)),
          MemoryKeys.bindingsEnd(),
          (row, empty) -> {
            found.add(MemoryKeys.sessionOfBinding(row));
            return false;
          });
    }
    return found;
  }

  /**
   * Lists namespaces. Reads one row of each listed namespace, and jumps over the unwanted ones with
   * at most three reads for each length of a name.
   */
  private static List<String> namespaces(GroupView view, MemoryQuery.Namespaces query) {
    List<String> found = new ArrayList<>();
    byte[] from =
        query.after().isEmpty()
            ? MemoryKeys.entry("", "")
            : MemoryKeys.entriesEnd(query.after(), "");
    while (found.size() < query.limit()) {
      Optional<byte[]> row = firstEntry(view, from);
      if (row.isEmpty()) {
        break;
      }
      String name = MemoryKeys.namespaceOfEntry(row.get());
      if (query.except().filter(name::startsWith).isPresent()) {
        from = MemoryKeys.namespacesEnd(row.get(), query.except().get());
      } else if (name.startsWith(query.prefix())) {
        found.add(name);
        from = MemoryKeys.entriesEnd(name, "");
      } else {
        from = MemoryKeys.nextNamespaces(row.get(), query.prefix());
      }
    }
    return found;
  }

  private static Optional<byte[]> firstEntry(GroupView view, byte[] from) {
    List<byte[]> rows = new ArrayList<>(1);
    view.scan(
        from,
        MemoryKeys.entriesEnd(),
        (row, value) -> {
          rows.add(row);
          return false;
        });
    return rows.stream().findFirst();
  }

  private static DuePage boundTo(GroupView view, MemoryQuery.BoundTo query) {
    List<Due> due = new ArrayList<>();
    for (String session : query.sessions()) {
      view.scan(
          MemoryKeys.bindingsOf(session),
          MemoryKeys.bindingsAfter(session),
          (row, empty) -> due.size() < query.limit() && due.add(MemoryKeys.dueOfBinding(row)));
    }
    return new DuePage(due);
  }

  private static MemoryQuery.KeysPage changedKeys(GroupView view, MemoryQuery.ChangedKeys query) {
    List<MemoryQuery.ChangedKey> keys = new ArrayList<>();
    long[] bytes = {0};
    view.scan(
        MemoryKeys.change(query.since() + 1),
        MemoryKeys.changesEnd(),
        (row, value) -> {
          MemoryChange.Row change = MemoryChange.Row.decode(value);
          keys.add(
              new MemoryQuery.ChangedKey(
                  MemoryKeys.revisionOfChange(row), change.namespace(), change.key()));
          bytes[0] += row.length + value.length();
          return bytes[0] < query.maxBytes();
        });
    if (keys.isEmpty()) {
      long revision = totals(view).revision();
      if (query.since() < revision - MemoryMachine.CHANGES_KEPT) {
        // The revision has leapt. A change without a name shows the gap to the idle watches.
        keys.add(new MemoryQuery.ChangedKey(revision, "", ""));
      }
    }
    return new MemoryQuery.KeysPage(keys, bytes[0] >= query.maxBytes());
  }
}
