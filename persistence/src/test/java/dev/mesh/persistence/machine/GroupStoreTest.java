package dev.mesh.persistence.machine;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreFixtures;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GroupStoreTest {
  private static final GroupId GROUP = new GroupId(20);
  private static final byte[] KEY = "key".getBytes(StandardCharsets.UTF_8);

  @TempDir Path folder;

  private static GroupStore open(Store store) {
    return GroupStore.open(store, GROUP, 1);
  }

  private static StagedState stage(GroupStore group, String value) {
    StagedState staged = group.stage();
    staged.put(KEY, Bytes.utf8(value)).toCompletableFuture().join();
    return staged;
  }

  @Test
  void continuesATransferWithAnotherReaderOfTheSameState() {
    try (Store store = Store.open(folder, StoreFixtures.settings())) {
      GroupStore group = open(store);
      stage(group, "x".repeat(1000)).finish(10).toCompletableFuture().join();
      try (SnapshotReader first = group.openSnapshot();
          SnapshotReader second = group.openSnapshot()) {
        long offset = 0;
        for (int i = 0; i < 5; i++) {
          offset += first.read(offset, 100).bytes().length();
        }
        assertTrue(second.seek(offset, 100));
        assertEquals(first.read(offset, 100), second.read(offset, 100));
        long unknown = offset + 1;
        assertTrue(second.seek(unknown, 100));
        assertThrows(IllegalArgumentException.class, () -> second.read(unknown, 100));
      }
    }
  }

  @Test
  void readsOnlyAMebibyteAtATimeWhileItSeeksAChunk() {
    int chunkBytes = 1 << 16;
    try (Store store = Store.open(folder, StoreFixtures.settings())) {
      GroupStore group = open(store);
      stage(group, "x".repeat(3 << 20)).finish(10).toCompletableFuture().join();
      try (SnapshotReader first = group.openSnapshot();
          SnapshotReader second = group.openSnapshot()) {
        long offset = 0;
        while (offset < 5 << 19) {
          offset += first.read(offset, chunkBytes).bytes().length();
        }
        int calls = 1;
        while (!second.seek(offset, chunkBytes)) {
          calls++;
        }
        assertEquals(3, calls);
        assertEquals(first.read(offset, chunkBytes), second.read(offset, chunkBytes));
      }
    }
  }

  @Test
  void keepsThePresentStateIfTheStoreRefusesTheSwitch() {
    GroupStore group;
    StagedState next;
    try (Store store = Store.open(folder, StoreFixtures.settings())) {
      group = open(store);
      stage(group, "old").finish(10).toCompletableFuture().join();
      next = stage(group, "new");
    }
    assertTrue(next.finish(20).toCompletableFuture().isCompletedExceptionally());
    assertEquals(10, group.appliedIndex());
    try (Store store = Store.open(folder, StoreFixtures.settings())) {
      assertEquals("old", open(store).get(KEY).asUtf8());
    }
  }

  /** Stages 48 rows of 1 MiB that do not compress, and waits until they are in table files. */
  private static StagedState stageLarge(Store store, GroupStore group, long seed) {
    StagedState staged = group.stage();
    for (int row = 0; row < 48; row++) {
      staged.put(new byte[] {(byte) row}, noise(seed + row)).toCompletableFuture().join();
    }
    await().until(() -> store.sizes().pendingCompaction() == 0);
    return staged;
  }

  private static Bytes noise(long seed) {
    byte[] bytes = new byte[1 << 20];
    new Random(seed).nextBytes(bytes);
    return Bytes.wrap(bytes);
  }

  @Test
  @Tag("lane2")
  void freesAReplacedOrDroppedStateAtOnceButNotUnderAView() {
    long oneState = 48L << 20;
    try (Store store =
        Store.open(folder, new StoreSettings(1 << 20, 1 << 20, 16 << 20, 16 << 20))) {
      GroupStore group = open(store);
      stageLarge(store, group, 100).finish(1).toCompletableFuture().join();
      StagedState dropped = stageLarge(store, group, 200);
      assertTrue(store.sizes().files() > 1.8 * oneState);

      dropped.drop();
      assertTrue(store.sizes().files() < 1.3 * oneState, store.sizes()::toString);

      StagedState next = stageLarge(store, group, 300);
      try (GroupView old = group.view()) {
        next.finish(2).toCompletableFuture().join();
        for (int row = 0; row < 48; row++) {
          assertEquals(noise(100 + row), old.get(new byte[] {(byte) row}));
          assertEquals(noise(300 + row), group.get(new byte[] {(byte) row}));
        }
      }
      await().until(() -> store.sizes().files() < 1.3 * oneState);
    }
  }
}
