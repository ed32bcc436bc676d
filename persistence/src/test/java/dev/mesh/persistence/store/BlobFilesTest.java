package dev.mesh.persistence.store;

import static dev.mesh.persistence.store.StoreFixtures.settings;
import static dev.mesh.persistence.store.StoreFixtures.utf8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the tests of the upkeep with blob files, and adds what is special about those files. */
class BlobFilesTest extends UpkeepTest {
  @Override
  Store open() {
    Store opened = super.open();
    opened.enableBlobFiles();
    return opened;
  }

  @Override
  String fileType() {
    return ".blob";
  }

  /** Writes as many bytes again, of which a compression leaves {@code randomBytes} in each row. */
  private void addRows(String prefix, int randomBytes) {
    Random random = new Random(2);
    Batch batch = new Batch();
    for (int row = 0; row < ROWS; row++) {
      byte[] noise = new byte[randomBytes];
      random.nextBytes(noise);
      batch.put(Keyspace.MACHINE, utf8(prefix + row), Arrays.copyOf(noise, ROW_BYTES));
    }
    store.writeNow(batch);
    letTimePass();
  }

  @Test
  void aStoreWritesNoneUntilItIsToldButReadsThem() {
    List<File> before = files(".blob").toList();
    byte[] value = store.get(Keyspace.MACHINE, utf8("row1"));
    store.close();
    store = super.open();

    addRows("more", ROW_BYTES);

    assertEquals(before, files(".blob").toList());
    assertArrayEquals(value, store.get(Keyspace.MACHINE, utf8("row1")));
  }

  @Test
  void compressedValuesHideNoDeadData() {
    addRows("zeros", ROW_BYTES / 10);
    store.writeNow(new Batch().deleteRange(Keyspace.MACHINE, utf8("r"), utf8("s")));

    Awaitility.await()
        .until(
            () -> {
              letTimePass();
              return store.sizes().files() < ROWS * ROW_BYTES / 5;
            });

    assertEquals(ROW_BYTES, store.get(Keyspace.MACHINE, utf8("zeros1")).length);
  }

  @Test
  void theValuesOfDeletedTablesGoWithTheNextRound() {
    addRows("z", ROW_BYTES);
    store.writeNow(new Batch().deleteRange(Keyspace.MACHINE, utf8("z"), utf8("{")));
    store.deadFiles().deleteUnread(Keyspace.MACHINE, utf8("z"), utf8("{"));

    store.upkeep().runRound(Duration.ofNanos(1));

    assertTrue(store.sizes().files() < 1.2 * ROWS * ROW_BYTES, store.sizes().toString());
    assertEquals(ROW_BYTES, store.get(Keyspace.MACHINE, utf8("row1")).length);
  }

  @Test
  void aCheckpointHasThem(@TempDir Path copy) {
    store.checkpoint(copy.resolve(Store.FILES));

    try (Store opened = Store.open(copy, settings())) {
      assertArrayEquals(
          store.get(Keyspace.MACHINE, utf8("row1")), opened.get(Keyspace.MACHINE, utf8("row1")));
    }
  }
}
