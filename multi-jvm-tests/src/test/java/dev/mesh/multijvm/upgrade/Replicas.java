package dev.mesh.multijvm.upgrade;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import dev.mesh.groups.RaftPayloadDecoder;
import dev.mesh.groups.calls.CommandBatch;
import dev.mesh.persistence.machine.GroupStore;
import dev.mesh.persistence.machine.tasks.TaskMachine;
import dev.mesh.persistence.raftlog.GroupInspection;
import dev.mesh.persistence.raftlog.LogInspector;
import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.EntryType;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Compares the replicas of a ledger row by row, in the folders of stopped peers. */
final class Replicas {
  private static final StoreSettings SETTINGS = StoreSettings.of(ConfigFactory.defaultReference());
  private static final int ROW_FORMAT = 4;

  /** The tables whose rows may have further bytes at their end if this build has written them. */
  private static final Set<Table> EXTENDED = Set.of(Table.HELD, Table.WAITING, Table.FAILED);

  private Replicas() {}

  /**
   * Brings each replica to the last entry that all have, and compares them. This changes the
   * folders. The ledger must have had one leader, and no replica that lagged, when it stopped.
   */
  static void assertAgree(List<Path> folders, GroupId ledger) {
    List<GroupInspection> logs = folders.stream().map(it -> inspect(it, ledger)).toList();
    long index = logs.stream().mapToLong(GroupInspection::lastIndex).min().orElseThrow();
    Map<Table, Map<Key, String>> first = rowsAt(folders.get(0), logs.get(0), index);
    assertTrue(first.get(Table.PAGES).size() + first.get(Table.WAITING).size() > 0);
    for (int peer = 1; peer < folders.size(); peer++) {
      Map<Table, Map<Key, String>> other = rowsAt(folders.get(peer), logs.get(peer), index);
      for (Table table : Table.values()) {
        String where = "%s of %s in %s".formatted(table, ledger, folders.get(peer));
        assertEquals(first.get(table).keySet(), other.get(table).keySet(), where);
        first
            .get(table)
            .forEach((key, row) -> assertSame(table, row, other.get(table).get(key), where + key));
      }
    }
  }

  private static void assertSame(Table table, String one, String other, String where) {
    boolean isExtended =
        EXTENDED.contains(table) && (one.startsWith(other) || other.startsWith(one));
    if (!isExtended) {
      assertEquals(one, other, where);
    }
  }

  private static GroupInspection inspect(Path folder, GroupId ledger) {
    try (LogInspector logs = LogInspector.open(folder, SETTINGS, RaftPayloadDecoder.INSTANCE)) {
      return logs.inspect(ledger);
    }
  }

  /** Returns the rows in hexadecimal, after the entries up to {@code index}. */
  private static Map<Table, Map<Key, String>> rowsAt(Path folder, GroupInspection log, long index) {
    try (Store store = Store.open(folder, SETTINGS)) {
      TaskMachine machine = TaskMachine.open(store, log.group(), Runnable::run);
      for (Entry entry : log.entries()) {
        if (entry.index() > machine.appliedIndex() && entry.index() <= index) {
          apply(machine, entry);
        }
      }
      assertEquals(index, machine.appliedIndex());
      GroupStore rows = GroupStore.open(store, log.group(), ROW_FORMAT);
      while (machine.storedIndex() < index) {
        store.writeNow(new Batch());
        machine.requestSnapshot(true);
      }
      store.writeNow(new Batch()); // waits for the machine's checkpoint
      machine.state().checkInvariants();
      return read(rows);
    }
  }

  private static void apply(TaskMachine machine, Entry entry) {
    machine.whenWritable().toCompletableFuture().join();
    if (entry.type() == EntryType.COMMANDS) {
      Bytes batch = entry.payload();
      machine.apply(entry.index(), CommandBatch.levelOf(batch), CommandBatch.split(batch));
    } else {
      machine.advance(entry.index());
    }
  }

  private static Map<Table, Map<Key, String>> read(GroupStore rows) {
    Map<Table, Map<Key, String>> tables = new TreeMap<>();
    for (Table table : Table.values()) {
      Map<Key, String> found = new TreeMap<>();
      rows.scan(
          table.key().array(),
          table.key().end().array(),
          false,
          (key, value) -> {
            found.put(Key.wrap(key), HexFormat.of().formatHex(value.toArray()));
            return true;
          });
      tables.put(table, found);
    }
    return tables;
  }
}
