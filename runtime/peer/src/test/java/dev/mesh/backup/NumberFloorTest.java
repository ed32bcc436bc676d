package dev.mesh.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.ConfigFactory;
import dev.mesh.persistence.machine.CompositeMachine;
import dev.mesh.persistence.machine.StateMachine;
import dev.mesh.persistence.machine.journal.JournalMachine;
import dev.mesh.persistence.machine.memory.MemoryMachine;
import dev.mesh.persistence.machine.memory.MemoryQuery;
import dev.mesh.persistence.machine.tasks.TaskMachine;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.directory.Directory;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NumberFloorTest {
  private static final GroupId GROUP = new GroupId(1);
  private static final NumberFloor FLOOR = new NumberFloor(7_000);

  private Store store;

  @BeforeEach
  void open(@TempDir Path folder) {
    store = Store.open(folder, StoreSettings.of(ConfigFactory.load()));
  }

  @AfterEach
  void close() {
    store.close();
  }

  private static List<Bytes> missingIn(String name, StateMachine machine) {
    return FLOOR.missingIn(GROUP, name, machine).orElseThrow().get().toCompletableFuture().join();
  }

  private static List<Long> changesSince(long revision, StateMachine machine) {
    Bytes page =
        machine
            .query(new MemoryQuery.ChangedKeys(revision, 1_000).encode())
            .toCompletableFuture()
            .join();
    return MemoryQuery.KeysPage.decode(page).keys().stream()
        .map(MemoryQuery.ChangedKey::revision)
        .toList();
  }

  @Test
  void theMemoryLeapsOnceAndShowsThatToIdleWatches() {
    StateMachine slices =
        CompositeMachine.open(
            store, GROUP, Runnable::run, List.of(JournalMachine::new, MemoryMachine::new));
    slices.apply(1, missingIn("", slices));

    assertEquals(List.of(7_000_000L), changesSince(31, slices));
    assertEquals(List.of(), changesSince(7_000_000, slices));
    assertEquals(List.of(), missingIn("", slices));
  }

  @Test
  void aLedgerLeapsOnceAndKeepsItsClock() {
    TaskMachine ledger = TaskMachine.open(store, GROUP, Runnable::run);
    ledger.apply(1, missingIn(Directory.LEDGER, ledger));

    assertEquals(7_000_000, ledger.state().latestToken());
    assertEquals(0, ledger.state().stamp().wall());
    assertEquals(List.of(), missingIn(Directory.LEDGER, ledger));
  }
}
