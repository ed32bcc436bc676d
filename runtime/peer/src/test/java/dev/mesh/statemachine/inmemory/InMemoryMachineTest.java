package dev.mesh.statemachine.inmemory;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.persistence.machine.SnapshotReader;
import dev.mesh.persistence.machine.SnapshotWriter;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreFixtures;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.UnreadableCommandException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ForkJoinPool;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how a machine in memory is stored, recovered and copied. */
class InMemoryMachineTest {
  private static final GroupId GROUP = new GroupId(20);
  private static final int NAMES = 2000;
  private static final Bytes LABEL = Bytes.utf8("term 3");
  private static final int PART_BYTES = 4096;

  @TempDir Path folder;

  private Store store;
  private Counters counters;
  private InMemoryMachine machine;

  @BeforeEach
  void open() {
    store = Store.open(folder.resolve("here"), StoreFixtures.settings());
    reopen();
  }

  @AfterEach
  void close() {
    store.close();
  }

  private void reopen() {
    counters = new Counters();
    machine = open(store, counters);
  }

  private static InMemoryMachine open(Store store, Counters counters) {
    return InMemoryMachine.open(store, GROUP, counters, ForkJoinPool.commonPool(), PART_BYTES);
  }

  private static void count(InMemoryMachine machine, String name) {
    machine.apply(machine.appliedIndex() + 1, List.of(Bytes.utf8(name)));
  }

  /**
   * Counts many names, so that the state has many parts. Each name comes twice, so that the
   * commands are larger than the state.
   */
  private void countMany(String prefix) {
    for (int i = 0; i < NAMES; i++) {
      count(machine, prefix + "-name-" + i);
      count(machine, prefix + "-name-" + i);
    }
  }

  private void save() {
    long index = machine.appliedIndex();
    machine.requestSnapshot(false);
    await().until(() -> machine.storedIndex() == index);
  }

  @Test
  void answersCommandsInOrderAndShowsThemToQueries() {
    List<Bytes> answers =
        machine.apply(1, List.of(Bytes.utf8("a"), Bytes.utf8("b"), Bytes.utf8("a")));
    assertEquals(List.of(Bytes.utf8("1"), Bytes.utf8("1"), Bytes.utf8("2")), answers);
    machine.advance(2);
    assertEquals(2, machine.appliedIndex());
    Bytes answer = machine.query(Bytes.utf8("a")).toCompletableFuture().join();
    assertEquals("2", MachineAnswer.read(answer).asUtf8());
  }

  @Test
  void reportsWhyAQueryFails() {
    Bytes answer = machine.query(Bytes.utf8("x")).toCompletableFuture().join();
    IllegalArgumentException failure =
        assertThrows(IllegalArgumentException.class, () -> MachineAnswer.read(answer));
    assertEquals("the machine cannot answer: nobody counted x", failure.getMessage());
  }

  @Test
  void startsEmptyIfNoStateWasStored() {
    countMany("a");
    assertEquals(0, machine.storedIndex());
    reopen();
    assertEquals(0, machine.appliedIndex());
    assertEquals(0, counters.counts.size());
  }

  @Test
  void loadsTheStateThatWasStoredLast() {
    countMany("a");
    save();
    long first = machine.storedIndex();
    countMany("b");
    save();
    Counters stored = counters;
    reopen();
    assertEquals(2 * first, machine.appliedIndex());
    assertEquals(machine.appliedIndex(), machine.storedIndex());
    assertEquals(stored.counts, counters.counts);
    count(machine, "c");
    reopen();
    assertEquals(stored.counts, counters.counts);
  }

  @Test
  void doesNotStoreALargeStateForFewCommands() {
    countMany("a");
    save();
    long stored = machine.storedIndex();
    count(machine, "little");
    machine.requestSnapshot(false);
    countMany("b");
    save();
    assertEquals(2 * stored + 1, machine.storedIndex());
  }

  @Test
  void storesALargeStateForFewCommandsIfUrgent() {
    countMany("a");
    save();
    count(machine, "little");
    machine.requestSnapshot(true);
    await().until(() -> machine.storedIndex() == machine.appliedIndex());
    Counters stored = counters;
    reopen();
    assertEquals(stored.counts, counters.counts);
  }

  @Test
  void removesOldPartsWhenTheStateShrinks() {
    countMany("a");
    save();
    countMany("a");
    counters.counts.clear();
    count(machine, "only");
    save();
    reopen();
    assertEquals(1, counters.counts.size());
  }

  @Test
  void keepsThePreviousStateIfTheProcessDiesWhileStoring() {
    countMany("a");
    save();
    Counters stored = counters;
    long index = machine.storedIndex();
    Path copy = null;
    for (int i = 0; i < 5; i++) {
      countMany("b" + i + "-");
      machine.requestSnapshot(false);
      copy = StoreFixtures.killedCopy(folder.resolve("here"), folder.resolve("copy"));
    }
    try (Store killed = Store.open(copy, StoreFixtures.settings())) {
      Counters found = new Counters();
      InMemoryMachine reopened = open(killed, found);
      assertEquals(0, reopened.appliedIndex() % index);
      assertEquals(reopened.appliedIndex(), 2L * found.counts.size());
      assertEquals(2, found.counts.get(stored.counts.keySet().iterator().next()));
    }
  }

  @Test
  void sendsTheStoredStateToAnotherReplica() {
    countMany("a");
    save();
    Counters stored = new Counters();
    stored.counts.putAll(counters.counts);
    count(machine, "later");
    try (Store there = Store.open(folder.resolve("there"), StoreFixtures.settings())) {
      Counters target = new Counters();
      InMemoryMachine other = open(there, target);
      count(other, "stale");
      other.requestSnapshot(false);
      long index = install(other.beginInstall());
      assertEquals(machine.storedIndex(), index);
      assertEquals(index, other.appliedIndex());
      assertEquals(index, other.storedIndex());
      assertEquals(LABEL, other.snapshotMetadata());
      assertEquals(stored.counts, target.counts);
      count(other, "later");
      assertEquals(counters.counts, target.counts);

      Counters again = new Counters();
      assertEquals(index, open(there, again).appliedIndex());
      assertEquals(stored.counts, again.counts);
    }
  }

  @Test
  void answersFromItsPresentStateIfTheStoreRefusesAnotherOne() {
    countMany("a");
    save();
    Counters target = new Counters();
    InMemoryMachine other;
    SnapshotWriter writer;
    try (Store there = Store.open(folder.resolve("there"), StoreFixtures.settings())) {
      other = open(there, target);
      count(other, "present");
      writer = other.beginInstall();
      writeAll(writer);
    }
    CompletableFuture<Long> installed = writer.finish(LABEL).toCompletableFuture();
    assertThrows(CompletionException.class, installed::join);
    Bytes answer = other.query(Bytes.utf8("present")).toCompletableFuture().join();
    assertEquals("1", MachineAnswer.read(answer).asUtf8());
  }

  private long install(SnapshotWriter writer) {
    writeAll(writer);
    return writer.finish(LABEL).toCompletableFuture().join();
  }

  private void writeAll(SnapshotWriter writer) {
    try (SnapshotReader reader = machine.openSnapshot()) {
      boolean last = false;
      while (!last) {
        SnapshotReader.Chunk chunk = reader.read(writer.nextOffset(), 5000);
        writer.write(writer.nextOffset(), chunk.bytes()).toCompletableFuture().join();
        last = chunk.last();
      }
    }
  }

  @Test
  void dropsAnIncompleteInstallationWhenItStoresItsState() {
    countMany("a");
    save();
    SnapshotWriter writer = machine.beginInstall();
    try (SnapshotReader reader = machine.openSnapshot()) {
      Bytes first = reader.read(0, 5000).bytes();
      writer.write(0, first).toCompletableFuture().join();
      countMany("mine");
      save();
      assertThrows(
          SnapshotWriter.SnapshotDamagedException.class,
          () -> writer.write(first.length(), reader.read(first.length(), 5000).bytes()));
    }
    Counters stored = counters;
    reopen();
    assertEquals(stored.counts, counters.counts);
  }

  @Test
  void refusesAllEntriesAfterACommandThatFailed() {
    assertThrows(IllegalStateException.class, () -> machine.apply(1, List.of(Counters.POISON)));
    assertThrows(IllegalStateException.class, () -> machine.apply(1, List.of(Bytes.utf8("a"))));
    assertThrows(IllegalStateException.class, () -> machine.advance(1));
    assertEquals(0, machine.appliedIndex());
  }

  @Test
  void reportsAnExceptionAsACommandThatItCannotRead() {
    List<Bytes> entry = List.of(Counters.POISON);
    assertEquals(
        "the machine has thrown java.lang.IllegalStateException: poisoned",
        assertThrows(UnreadableCommandException.class, () -> machine.apply(1, entry)).getMessage());
  }

  @Test
  void refusesEntriesOutOfOrder() {
    assertThrows(IllegalStateException.class, () -> machine.apply(2, List.of()));
    assertThrows(IllegalStateException.class, () -> machine.advance(2));
  }
}
