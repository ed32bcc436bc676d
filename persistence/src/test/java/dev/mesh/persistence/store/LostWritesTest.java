package dev.mesh.persistence.store;

import static dev.mesh.persistence.store.StoreFixtures.killedCopy;
import static dev.mesh.persistence.store.StoreFixtures.logs;
import static dev.mesh.persistence.store.StoreFixtures.settings;
import static dev.mesh.persistence.store.StoreFixtures.utf8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.persistence.store.Store.Durability;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Damages the newest write-ahead log before and after its last sync. */
class LostWritesTest {
  private static final int PAGE = 4096;

  private static Path killed;
  private static int syncedBytes;

  @TempDir Path temp;
  private Path folder;

  @BeforeAll
  static void killAfterASyncedAndTwoUnsyncedWrites(@TempDir Path shared) throws IOException {
    try (Store store = Store.open(shared.resolve("data"), settings())) {
      store.writeNow(put("synced", 3 * PAGE));
      syncedBytes = (int) Files.size(logs(store.folder()).get(0));
      for (String key : List.of("torn", "last")) {
        store.write(put(key, 20 * PAGE), Durability.ORDERED).toCompletableFuture().join();
      }
      killed = killedCopy(store.folder(), shared.resolve("killed"));
    }
  }

  @BeforeEach
  void copy() {
    folder = killedCopy(killed, temp.resolve("copy"));
  }

  private static Batch put(String key, int bytes) {
    byte[] value = new byte[bytes];
    Arrays.fill(value, (byte) 7);
    return new Batch().put(Keyspace.EVENTS, utf8(key), value);
  }

  private static UnaryOperator<byte[]> page(int from, int filler) {
    return log -> {
      Arrays.fill(log, from, from + PAGE, (byte) filler);
      return log;
    };
  }

  private void changeLog(UnaryOperator<byte[]> change) throws IOException {
    Path log = logs(folder).get(0);
    Files.write(log, change.apply(Files.readAllBytes(log)));
  }

  private Path file(String name) {
    return folder.resolve(Store.FILES).resolve(name);
  }

  private void assertRefused() {
    String message =
        assertThrows(StoreException.class, () -> Store.open(folder, settings())).getMessage();
    assertTrue(message.contains("has lost acknowledged writes"), message);
    assertTrue(message.contains(folder.toString()), message);
  }

  @Test
  void cutsOffWhateverFollowsTheLastSync() throws IOException {
    List<UnaryOperator<byte[]>> powerCuts =
        List.of(
            log -> Arrays.copyOf(log, syncedBytes + 100),
            log -> Arrays.copyOf(Arrays.copyOf(log, syncedBytes + 100), log.length),
            page(syncedBytes, 0),
            page(syncedBytes + PAGE, 0x55));
    for (UnaryOperator<byte[]> powerCut : powerCuts) {
      copy();
      changeLog(powerCut);
      try (Store store = Store.open(folder, settings())) {
        assertNotNull(store.get(Keyspace.EVENTS, utf8("synced")));
        assertNull(store.get(Keyspace.EVENTS, utf8("torn")));
        assertNull(store.get(Keyspace.EVENTS, utf8("last")));
        store.writeNow(put("later", 1));
      }
      try (Store store = Store.open(folder, settings())) {
        assertNotNull(store.get(Keyspace.EVENTS, utf8("later")));
      }
    }
  }

  @Test
  void refusesAMissingLogUntilTheMarkIsDeleted() throws IOException {
    Files.delete(logs(folder).get(0));
    assertRefused();
    assertRefused();
    assertThrows(StoreException.class, () -> ReadOnlyStore.open(folder, settings()));
    Files.delete(file(SyncedMark.FILE));
    try (Store store = Store.open(folder, settings())) {
      assertNull(store.get(Keyspace.EVENTS, utf8("synced")));
    }
  }

  @Test
  void refusesALogThatEndsBeforeTheLastSync() throws IOException {
    changeLog(log -> Arrays.copyOf(log, syncedBytes - 1));
    assertRefused();
  }

  @Test
  void refusesADamagedSyncedWriteAndKeepsTheLog() throws IOException {
    changeLog(page(PAGE, 0x55));
    byte[] before = Files.readAllBytes(logs(folder).get(0));
    assertRefused();
    assertArrayEquals(before, Files.readAllBytes(logs(folder).get(0)));
  }

  @Test
  void refusesDamageInAStoreWithoutAMark() throws IOException {
    Files.delete(file(SyncedMark.FILE));
    changeLog(page(PAGE, 0x55));
    assertThrows(StoreException.class, () -> Store.open(folder, settings()));
  }

  @Test
  void doesNotTakeAStoreWithoutItsFileListForANewOne() throws IOException {
    Files.delete(file("CURRENT"));
    assertRefused();
  }

  @Test
  void replacesAnIncompleteMark() throws IOException {
    Files.write(file(SyncedMark.FILE), new byte[5]);
    Store.open(folder, settings()).close();
    assertTrue(SyncedMark.read(folder.resolve(Store.FILES)).isPresent());
  }

  @Test
  void opensAgainAfterTheDeletionOfAnEmptyRange() {
    for (int start = 0; start < 3; start++) {
      try (Store store = Store.open(folder, settings())) {
        store.writeNow(new Batch().deleteRange(Keyspace.EVENTS, utf8("a"), utf8("a")));
      }
    }
  }
}
