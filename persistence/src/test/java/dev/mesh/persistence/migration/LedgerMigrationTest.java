package dev.mesh.persistence.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.IdHash;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Replicas of data format 4 have their checkpoints at different entries. One that migrates its rows
 * must reach the same state as one that applies the old entries with this build.
 */
class LedgerMigrationTest {
  private static final long NOW = 5_000;
  private static final WorkerId WORKER = new WorkerId(new PeerId("a"), 1);

  private final MemoryRows oldDisk = new MemoryRows();
  private final MemoryRows replayedDisk = new MemoryRows();
  private final LedgerState replayed = new LedgerState(replayedDisk);

  // The page that the old replica appends to.
  private BinaryWriter records = new BinaryWriter(64);
  private BinaryWriter hashes = new BinaryWriter(64);

  private void apply(Consumer<LedgerEntry> changes) {
    LedgerEntry entry = new LedgerEntry(0);
    changes.accept(entry);
    replayed.apply(entry.toUnstampedBytes(NOW));
  }

  private void submit(String id, int payloadBytes, String... after) {
    Bytes requirement = new Requirement("work", Set.of(), Requirement.Way.AUCTION).toBytes();
    Predecessors others = new Predecessors(List.of(after), false);
    Optional<Limit> limit = Optional.of(new Limit("key", 1, 0));
    TaskSpec spec =
        new TaskSpec(requirement, 0, 0, 0, Long.MAX_VALUE, others, limit, Optional.of("g"));
    TaskContent content = TaskContent.of(spec, Bytes.wrap(new byte[payloadBytes]));
    apply(entry -> entry.add(new Change.Submit(id, content, Optional.empty())));
  }

  private void end(String id, Status how) {
    End end = new End(how, Bytes.utf8("out"), 0, NOW);
    TaskRecord ended = asReleased(replayed.openTask(id).orElseThrow()).ended(end);
    records.bytes((how == Status.FAILED ? ended : ended.withoutPayload()).toBytes());
    hashes.i64(IdHash.of(id).high()).i64(IdHash.of(id).low()).flag(how == Status.COMPLETED);
    apply(entry -> entry.add(new Change.End(id, 0, end)));
  }

  private static TaskRecord asReleased(TaskRecord task) {
    History history = task.history();
    List<HistoryEntry> entries =
        history.entries().stream().filter(it -> !EntryKind.UPGRADED.matches(it.name())).toList();
    return task.withData(
        task.content().payload(), new History(entries, history.awaits(), history.until()));
  }

  /** Lets a task finish a step, fall asleep, and get a signal. */
  private void runSteps(String id, long token) {
    apply(entry -> entry.add(new Change.Award(id, WORKER)));
    apply(entry ->
        entry.add(
            new Change.CarryOut(id, token, List.of(new StepCommand.Store("pay", Bytes.EMPTY)))));
    apply(entry ->
        entry.add(new Change.Suspend(id, token, History.Wait.forSignal("go"), Long.MAX_VALUE)));
    apply(
        entry -> entry.add(new Change.Signal(id, HistoryEntry.signal("other", NOW, Bytes.EMPTY))));
  }

  private void put(int table, Bytes name, BinaryWriter value) {
    oldDisk.rows.put(
        Key.wrap(new BinaryWriter(8).u8(table).append(name).done().toArray()), value.done());
  }

  private void storePage(int page, boolean isKept) {
    Bytes number = new BinaryWriter(4).i32(page).done();
    put(2, number, new BinaryWriter(64).i64(NOW).i64(records.length()).bytes(hashes.done()));
    if (isKept) {
      put(3, number, records);
    }
    records = new BinaryWriter(64);
    hashes = new BinaryWriter(64);
  }

  /** Makes a history with every kind of row, and stores it as data format 4 did. */
  private void writeHistory(int largeTasks) {
    submit("forgotten", 1);
    submit("blocked", 1, "forgotten");
    end("forgotten", Status.COMPLETED);
    apply(entry -> entry.add(new Change.Forget(2, 2)));
    records = new BinaryWriter(64);
    hashes = new BinaryWriter(64);
    submit("dropped", 1);
    end("dropped", Status.FAILED);
    apply(entry -> entry.add(new Change.Forget(3, 2)));
    storePage(2, false);
    List.of("done", "failed", "retried", "held").forEach(id -> submit(id, 2_000));
    submit("waits", 1, "done", "held");
    runSteps("done", 1);
    runSteps("failed", 2);
    runSteps("retried", 3);
    end("done", Status.COMPLETED);
    end("failed", Status.FAILED);
    end("retried", Status.FAILED);
    storePage(3, true);
    // The old change for a retry has the code 6, and carries the whole record.
    Bytes failed = asReleased(replayed.find("retried").orElseThrow().record()).toBytes();
    replayed.apply(new BinaryWriter(64).i64(NOW).u8(6).text("retried").bytes(failed).done());
    apply(entry -> entry.add(new Change.Award("held", WORKER)));
    apply(entry -> entry.add(new Change.Pause("mail", true)));
    IntStream.range(0, largeTasks).forEach(i -> submit("large" + i, 128 << 10));
    replayed.forEachTask(task -> {
      if (task.record().isOpen()) {
        put(
            4,
            Bytes.utf8(task.id()),
            new BinaryWriter(64).append(asReleased(task.record()).toBytes()));
      }
    });
    put(
        5,
        Bytes.utf8("g"),
        new BinaryWriter(24).i32(4 + largeTasks).i32(2).i32(2).i32(0).i32(0).i32(3));
    BinaryWriter counters = new BinaryWriter(64).i64(9 + largeTasks).i64(4).i64(NOW);
    put(1, Bytes.EMPTY, counters.i32(3).i32(2).i32(3).texts(List.of("mail")));
  }

  /** Migrates, and returns whether that has ended before it was killed after so many writes. */
  private boolean migrate(int writes) {
    MemoryRows frozen = new MemoryRows(); // a scan does not see later writes
    frozen.rows.putAll(oldDisk.rows);
    LedgerState state = new LedgerState(oldDisk);
    int[] left = {writes};
    try {
      LedgerMigration.run(
          frozen,
          state,
          obsolete -> {
            if (left[0]-- == 0) {
              throw new UnsupportedOperationException("killed");
            }
            obsolete.forEach(oldDisk.rows::remove);
            oldDisk.store(state);
          });
      return true;
    } catch (UnsupportedOperationException killed) {
      return false;
    }
  }

  /** Applies the first entry of a new leader at both replicas, and compares their rows. */
  private LedgerState assertReplicasAgree() {
    LedgerState migrated = new LedgerState(oldDisk);
    LedgerEntry first = new LedgerEntry(0);
    first.add(new Change.Sweep());
    for (LedgerState replica : List.of(migrated, replayed)) {
      replica.apply(first.toBytes(new Stamp(NOW + 1, NOW + 1), LedgerId.ONLY));
      replica.checkInvariants();
    }
    oldDisk.store(migrated);
    replayedDisk.store(replayed);
    assertEquals(comparable(replayedDisk), comparable(oldDisk));
    assertEquals(replayed.ended().keptPages(), migrated.ended().keptPages());
    return migrated;
  }

  /** Leaves out the rows that say when things were dropped, which no verdict depends on. */
  private static Map<Key, Bytes> comparable(MemoryRows disk) {
    NavigableMap<Key, Bytes> rows = new TreeMap<>(disk.rows);
    rows.subMap(Table.COUNTERS.key(), Table.COUNTERS.key().end()).clear();
    rows.remove(Table.PAGE_INFOS.key().plus(2));
    return rows;
  }

  @Test
  void givesTheSameRowsAsTheOldEntries() {
    writeHistory(0);

    assertTrue(migrate(1));

    LedgerState state = assertReplicasAgree();
    assertEquals(List.of(), state.find("blocked").orElseThrow().waits().tasks());
    assertEquals(List.of("held"), state.find("waits").orElseThrow().waits().tasks());
    assertEquals(2_000, state.find("failed").orElseThrow().record().content().payload().length());
    assertTrue(state.openTask("retried").orElseThrow().history().has(EntryKind.UPGRADED));
    assertTrue(state.find("failed").orElseThrow().record().history().has(EntryKind.UPGRADED));
    assertFalse(state.openTask("held").orElseThrow().history().has(EntryKind.UPGRADED));
    assertTrue(state.isKnown("dropped"));
    assertFalse(state.hasPermitFor(state.find("retried").orElseThrow(), NOW));
    assertEquals(List.of("mail"), state.paused());
  }

  @Test
  void goesOnAfterItWasKilled() {
    writeHistory(300);

    assertFalse(migrate(1));
    assertFalse(migrate(1));
    assertTrue(migrate(1));

    assertEquals(304, assertReplicasAgree().kinds().of("work").open());
  }
}
