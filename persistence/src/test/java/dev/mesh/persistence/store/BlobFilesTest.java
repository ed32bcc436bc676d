package dev.mesh.persistence.store;

import static dev.mesh.persistence.store.StoreFixtures.settings;
import static dev.mesh.persistence.store.StoreFixtures.utf8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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
        .until(() -> {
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

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStoreDoesNotOpenIfOneIsMissingOrShort(boolean isShort, @TempDir Path copy)
      throws IOException {
    store.checkpoint(copy.resolve(Store.FILES));
    String name = files(".blob").findFirst().orElseThrow().getName();
    Path blob = copy.resolve(Store.FILES).resolve(name);
    byte[] whole = Files.readAllBytes(blob);
    Files.delete(blob); // a link to the store's own file
    if (isShort) {
      Files.write(blob, Arrays.copyOf(whole, whole.length - 1));
    }

    for (Executable opening :
        List.<Executable>of(
            () -> Store.open(copy, settings()), () -> ReadOnlyStore.open(copy, settings()))) {
      String message = assertThrows(StoreException.class, opening).getMessage();
      assertTrue(message.contains("its files *.blob have"), message);
    }
  }

  @Test
  void aCheckOfAllRowsFindsADamagedValue() throws IOException {
    File blob = files(".blob").findFirst().orElseThrow();
    store.close();
    try (ReadOnlyStore sound = ReadOnlyStore.open(folder, settings())) {
      sound.verify();
    }
    try (RandomAccessFile file = new RandomAccessFile(blob, "rw")) {
      file.seek(file.length() / 2);
      file.writeLong(0);
    }

    try (ReadOnlyStore damaged = ReadOnlyStore.open(folder, settings())) {
      String message = assertThrows(StoreException.class, damaged::verify).getMessage();
      assertTrue(message.contains("is damaged"), message);
    }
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
