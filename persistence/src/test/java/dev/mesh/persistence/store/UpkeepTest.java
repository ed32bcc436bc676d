package dev.mesh.persistence.store;

import static dev.mesh.persistence.store.StoreFixtures.settings;
import static dev.mesh.persistence.store.StoreFixtures.utf8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fills a store with 10 MB, and watches what deletions leave on the disk. */
class UpkeepTest {
  static final int ROWS = 50;
  static final int ROW_BYTES = 200_000;

  @TempDir Path folder;
  Store store;

  Store open() {
    return Store.open(folder, settings());
  }

  /** Returns the ending of the files that hold the large values. */
  String fileType() {
    return ".sst";
  }

  @BeforeEach
  void fill() {
    store = open();
    Random random = new Random(1);
    changeAllButOne((batch, key) -> {
      byte[] value = new byte[ROW_BYTES];
      random.nextBytes(value);
      batch.put(Keyspace.MACHINE, key, value);
    });
    store.writeNow(new Batch().put(Keyspace.MACHINE, utf8("stays"), utf8("value")));
    letTimePass();
  }

  @AfterEach
  void close() {
    store.close();
  }

  private void changeAllButOne(BiConsumer<Batch, byte[]> change) {
    Batch batch = new Batch();
    for (int row = 0; row < ROWS; row++) {
      change.accept(batch, utf8("row" + row));
    }
    store.writeNow(batch);
  }

  void letTimePass() {
    store.upkeep().runRound(Duration.ofHours(2));
  }

  Stream<File> files(String suffix) {
    return Stream.of(folder.resolve(Store.FILES).toFile().listFiles())
        .filter(it -> it.getName().endsWith(suffix))
        .sorted();
  }

  private void assertSpaceReturns() {
    Awaitility.await()
        .until(() -> {
          letTimePass();
          return files("").mapToLong(File::length).sum() < 5 * ROW_BYTES;
        });
    store.close();
    store = open();
    assertNotNull(store.get(Keyspace.MACHINE, utf8("stays")));
  }

  @Test
  void freesDeletedRows() {
    changeAllButOne((batch, key) -> batch.delete(Keyspace.MACHINE, key));
    assertSpaceReturns();
  }

  @Test
  void freesReplacedValues() {
    changeAllButOne((batch, key) -> batch.put(Keyspace.MACHINE, key, new byte[1]));
    assertSpaceReturns();
  }

  @Test
  void freesADeletedRangeOnceNoViewNeedsIt() {
    try (StoreReader.View view = store.view()) {
      store.writeNow(new Batch().deleteRange(Keyspace.MACHINE, utf8("r"), utf8("s")));
      letTimePass();
      assertNotNull(view.get(Keyspace.MACHINE, utf8("row1")));
    }
    assertSpaceReturns();
  }

  @Test
  void keepsFilesWithLittleDeadData() {
    List<File> before = files(fileType()).filter(it -> it.length() > ROW_BYTES).toList();
    assertTrue(before.stream().mapToLong(File::length).sum() > ROWS * ROW_BYTES);
    store.writeNow(new Batch().delete(Keyspace.MACHINE, utf8("row1")));
    letTimePass();
    assertTrue(before.stream().allMatch(File::exists));
  }

  @Test
  void freesTheDeadValuesBetweenLiveOnes() {
    byte[] kept = store.get(Keyspace.MACHINE, utf8("row10"));
    Batch batch = new Batch();
    IntStream.range(0, ROWS)
        .filter(row -> row % 5 != 0)
        .forEach(row -> batch.delete(Keyspace.MACHINE, utf8("row" + row)));
    store.writeNow(batch);

    Awaitility.await()
        .until(() -> {
          letTimePass();
          return store.sizes().files() < ROWS * ROW_BYTES / 4;
        });

    assertTrue(store.sizes().files() > ROWS * ROW_BYTES / 5);
    assertArrayEquals(kept, store.get(Keyspace.MACHINE, utf8("row10")));
  }

  @Test
  void estimatesTheSizeOfARange() {
    assertEquals(
        ROWS * ROW_BYTES,
        (double) store.diskBytes(Keyspace.MACHINE, utf8("a"), utf8("z")),
        4.0 * ROWS * ROW_BYTES / 10);
  }
}
