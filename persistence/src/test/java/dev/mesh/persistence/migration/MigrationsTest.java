package dev.mesh.persistence.migration;

import static dev.mesh.persistence.store.StoreFixtures.killedCopy;
import static dev.mesh.persistence.store.StoreFixtures.settings;
import static dev.mesh.persistence.store.StoreFixtures.text;
import static dev.mesh.persistence.store.StoreFixtures.utf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.ReadOnlyStore;
import dev.mesh.persistence.store.Records;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.persistence.store.StoreFixtures;
import dev.mesh.persistence.store.StoreReader;
import dev.mesh.protocols.Bytes;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/**
 * Migrates stores with this build's steps and two more, which rewrite rows. Those rewrites give
 * another result if they run twice for a row, or in another order.
 */
@Tag("lane2")
class MigrationsTest {
  private static final int ROWS = StepRun.BATCH_ROWS + 500;
  private static final Migrations THIS_BUILD = new Migrations();
  private static final Migrations LATER_BUILD =
      THIS_BUILD.then(1, appending("a"), moving()).then(1, appending("b"));

  @TempDir private Path temp;

  private static Rewrite appending(String suffix) {
    return rewrite(
        "append " + suffix,
        (store, key, record, changes) ->
            changes.put(Keyspace.MACHINE, key, utf8(text(record) + suffix)));
  }

  /** Moves each row further on in the range, where the pass meets the row again. */
  private static Rewrite moving() {
    return rewrite(
        "move",
        (store, key, record, changes) -> {
          if (text(key).startsWith("before/")) {
            changes.delete(Keyspace.MACHINE, key);
            changes.put(Keyspace.MACHINE, utf8(text(key).replace("before/", "moved/")), record);
          }
        });
  }

  private static Rewrite rewrite(String purpose, Rewrite.Rule rule) {
    return new Rewrite(purpose, Keyspace.MACHINE, Bytes.utf8("b"), Bytes.utf8("n"), rule);
  }

  @Test
  void aNewFolderGetsThisBuildsFormat() {
    try (Store store = Store.open(temp, settings())) {
      assertEquals(Optional.of(THIS_BUILD.format()), Position.readFormat(store));
    }
  }

  @Test
  void aFolderOfFormat4IsMigratedOnceWhenItIsOpened() {
    Path folder = folderOfFormat(4);
    List<String> logged = logOf(() -> open(folder, LATER_BUILD).close());
    assertTrue(logged.get(0).endsWith("from format 4 to 5"), logged::toString);
    assertTrue(
        logged.stream().anyMatch(it -> it.endsWith("1 of 2 (append a) is done; 10500 rows so far")),
        logged::toString);

    assertEquals(List.of(), logOf(() -> assertMigrated(folder)));
  }

  @Test
  void aKillBeforeDuringOrAfterAnyWriteLosesNothing() throws IOException {
    Path folder = folderOfFormat(4);
    List<Path> whole = new ArrayList<>();
    Store.open(
            folder,
            settings(),
            engine -> {
              whole.add(killedCopy(folder, temp.resolve("opened")));
              return (batches, sync) -> {
                engine.write(batches, sync);
                whole.add(killedCopy(folder, temp.resolve("write-" + whole.size())));
              };
            },
            LATER_BUILD)
        .close();
    assertTrue(whole.size() >= 10, "several batches in each pass: " + whole);

    for (Path killed : whole.subList(1, whole.size())) {
      assertMigrated(withTornLastWrite(killed));
    }
    whole.forEach(MigrationsTest::assertMigrated);
  }

  private Path withTornLastWrite(Path folder) throws IOException {
    Path copy = killedCopy(folder, temp.resolve("torn"));
    List<Path> logs = StoreFixtures.logs(copy);
    try (FileChannel log = FileChannel.open(logs.get(logs.size() - 1), StandardOpenOption.WRITE)) {
      log.truncate(log.size() - 5);
    }
    return copy;
  }

  @Test
  void aKilledProcessIsContinuedAndOlderBuildsRefuseWhatItHasLeft() throws IOException {
    Path folder = folderOfFormat(4);
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                Stalling.class.getName(),
                folder.toString())
            .redirectErrorStream(true)
            .start();
    try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
      assertTrue(output.lines().anyMatch("stalled"::equals));
    } finally {
      process.destroyForcibly().onExit().join();
    }

    assertRefusedUnchanged(folder, "run the newer build", () -> Store.open(folder, settings()));
    List<String> logged = logOf(() -> assertMigrated(folder));
    assertTrue(logged.get(0).startsWith("Continuing the migration"), logged::toString);
  }

  /** Another process: migrates a folder, and stalls after the first batch of rows. */
  static final class Stalling {
    private Stalling() {}

    public static void main(String[] args) {
      Store.open(
          Path.of(args[0]),
          settings(),
          engine ->
              (batches, sync) -> {
                engine.write(batches, sync);
                if (batches.get(0).bytes() > StepRun.BATCH_ROWS) {
                  System.out.println("stalled");
                  new Semaphore(0).acquireUninterruptibly();
                }
              },
          LATER_BUILD);
    }
  }

  @Test
  void batchesOfLargeRowsAreBounded() {
    int rowBytes = 1000;
    Migrations inflating =
        THIS_BUILD.then(
            0,
            rewrite(
                "inflate",
                (store, key, record, changes) ->
                    changes.put(Keyspace.MACHINE, key, new byte[rowBytes])));
    List<Long> sizes = new ArrayList<>();
    Store.open(
            folderOfFormat(4),
            settings(),
            engine ->
                (batches, sync) -> {
                  batches.forEach(batch -> sizes.add(batch.bytes()));
                  engine.write(batches, sync);
                },
            inflating)
        .close();
    assertTrue(sizes.stream().mapToLong(it -> it).sum() > (long) ROWS * rowBytes);
    assertTrue(
        sizes.stream().allMatch(it -> it < StepRun.BATCH_BYTES + 2 * rowBytes), sizes::toString);
  }

  @Test
  void aMigrationWithoutEnoughSpaceChangesNothing() throws IOException {
    Path folder = folderOfFormat(4);
    Migrations greedy = THIS_BUILD.then(1e12, appending("a"));
    assertRefusedUnchanged(folder, "MiB are free; free some space", () -> open(folder, greedy));
  }

  @ParameterizedTest
  @CsvSource({
    "2, mesh migrate FOLDER... --to BACKUP",
    "3, run the build that wrote it",
    "1000, run the newer build that wrote it"
  })
  void otherFormatsAreRefusedUntouched(int format, String remedy) throws IOException {
    Path folder = folderOfFormat(format);
    assertRefusedUnchanged(folder, remedy, () -> Store.open(folder, settings()));
    assertRefusedUnchanged(folder, remedy, () -> ReadOnlyStore.open(folder, settings()));
    try (ReadOnlyStore store = ReadOnlyStore.openAnyFormat(folder, settings())) {
      assertEquals(Optional.of(format), Position.readFormat(store));
    }
  }

  @Test
  void aReaderSeesTheMigratedRowsAndChangesNothing() throws IOException {
    Path folder = folderOfFormat(4);
    Path scratch = Files.createDirectory(temp.resolve("scratch"));
    Map<Path, Integer> before = hashes(folder);
    try (ReadOnlyStore store =
        ReadOnlyStore.openCheckpoint(folder, settings(), scratch, LATER_BUILD)) {
      assertMigrated(store);
    }
    assertEquals(before, hashes(folder));
    assertEquals(Map.of(), hashes(scratch));
  }

  /** Returns the folder of a killed peer. Half its rows are in a table file, half in the log. */
  private Path folderOfFormat(int format) {
    Path running = temp.resolve("running");
    try (Store store = Store.open(running, settings())) {
      store.writeNow(rows(0, ROWS / 2).put(Keyspace.MACHINE, utf8("outside"), utf8("stays")));
    }
    try (Store store = Store.open(running, settings())) {
      byte[] record = Records.seal(1, Records.begin(Integer.BYTES).putInt(format));
      store.writeNow(rows(ROWS / 2, ROWS).put(Keyspace.META, utf8("format"), record));
      Path killed = killedCopy(running, temp.resolve("killed"));
      Files.writeString(killed.resolve("lock"), "1");
      return killed;
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static Batch rows(int from, int to) {
    Batch batch = new Batch();
    for (int row = from; row < to; row++) {
      batch.put(Keyspace.MACHINE, utf8("before/" + row), utf8(Integer.toString(row)));
    }
    return batch;
  }

  private static Store open(Path folder, Migrations build) {
    return Store.open(folder, settings(), engine -> engine, build);
  }

  private static void assertMigrated(Path folder) {
    try (Store store = open(folder, LATER_BUILD)) {
      assertMigrated(store);
    }
  }

  private static void assertMigrated(StoreReader store) {
    AtomicInteger rows = new AtomicInteger();
    store.scan(
        Keyspace.MACHINE,
        utf8("b"),
        utf8("n"),
        (key, value) -> {
          assertEquals(text(key) + "ab", "moved/" + text(value));
          rows.incrementAndGet();
          return true;
        });
    assertEquals(ROWS, rows.get());
    assertEquals("stays", text(store.get(Keyspace.MACHINE, utf8("outside"))));
    assertEquals(
        new Position(LATER_BUILD.format(), Optional.empty()),
        Position.read(store, Position.readFormat(store).orElseThrow()));
  }

  private static void assertRefusedUnchanged(Path folder, String remedy, Executable opening)
      throws IOException {
    Map<Path, Integer> before = hashes(folder);
    for (int i = 0; i < 2; i++) { // the second refusal shows that the first unlocked the folder
      String message = assertThrows(StoreException.class, opening).getMessage();
      assertTrue(message.contains(remedy), message);
    }
    assertEquals(before, hashes(folder));
  }

  private static Map<Path, Integer> hashes(Path root) throws IOException {
    Map<Path, Integer> hashes = new TreeMap<>();
    try (Stream<Path> all = Files.walk(root)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        hashes.put(file, Arrays.hashCode(Files.readAllBytes(file)));
      }
    }
    return hashes;
  }

  /** Returns what the migrations log on this thread while an action runs. */
  private static List<String> logOf(Runnable action) {
    Logger logger = (Logger) LoggerFactory.getLogger(Migrations.class);
    List<String> messages = new ArrayList<>();
    Thread own = Thread.currentThread();
    ListAppender<ILoggingEvent> appender =
        new ListAppender<>() {
          @Override
          protected void append(ILoggingEvent event) {
            if (Thread.currentThread().equals(own)) {
              messages.add(event.getFormattedMessage());
            }
          }
        };
    appender.start();
    logger.setLevel(Level.INFO);
    logger.addAppender(appender);
    try {
      action.run();
      return messages;
    } finally {
      logger.detachAppender(appender);
      logger.setLevel(null);
    }
  }
}
