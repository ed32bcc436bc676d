package dev.mesh.cli.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.backup.BackupFolder;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.migrate.Sample.Run;
import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Records;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.UnmigratedStore;
import dev.mesh.protocols.Bytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDBException;

/** What {@code mesh migrate} prints and refuses. {@link MigratedMeshTest} checks the data. */
@Tag("lane2")
class MigrateCommandTest {
  private static final byte SLICED_GROUPS = 4;

  @TempDir Path folder;
  private Sample sample;
  private Path a;
  private Path b;
  private Path c;
  private Path target;

  @BeforeEach
  void unpack() throws IOException {
    sample = Sample.unpack(folder.resolve("old"));
    a = sample.folder("a");
    b = sample.folder("b");
    c = sample.folder("c");
    target = folder.resolve("backup");
  }

  @Test
  void printsCountsNotesAndTheNextStepAndChangesNoFolder() throws IOException {
    Files.writeString(a.resolve("notes.txt"), "mine");
    Map<Path, Integer> before = sample.fingerprint();
    Run run = Sample.mesh("migrate", a, b, c, "--to", target);
    assertEquals(0, run.exitCode(), run.err());
    assertContains(
        run.out().replaceAll(" +", " "),
        "values 22",
        "open tasks 4",
        "ended tasks 38",
        "persistent actors 1",
        "journal events 5",
        "journal snapshots 2",
        "state machines 1",
        "mesh.replication.groups = 4",
        "mesh.tasks.retention",
        "'mesh retry' refuses them: early-failed.",
        "no longer be read by name: config/kkkk",
        "notes.txt",
        "run: mesh migrate %s --local-to".formatted(c),
        "run: mesh restore " + target);
    assertEquals(0, Sample.mesh("migrate", c, "--local-to", folder.resolve("new")).exitCode());
    assertEquals(before, sample.fingerprint());
  }

  @Test
  void takesEachGroupFromTheMostUpToDateReplica() throws IOException {
    for (List<Path> pair : List.of(List.of(a, c), List.of(c, a))) {
      Path to = Files.createTempDirectory(folder, "backup");
      JsonNode counts =
          json(Sample.mesh("migrate", pair.get(0), pair.get(1), "--to", to, "--json"));
      assertEquals(38, counts.get("endedTasks").asInt());
      assertEquals(22, counts.get("values").asInt());
    }
  }

  /** A crash of the machine may lose applied entries, because only the log is synced. */
  @Test
  void getsTheSameRowsFromTheLogsAsTheOldPeersDid() throws IOException, RocksDBException {
    JsonNode fromStates = json(Sample.mesh("migrate", b, c, "--to", target, "--json"));
    for (String peer : List.of("b", "c")) {
      sample.edit(
          peer,
          (db, families) -> {
            for (byte group = 0; group <= SLICED_GROUPS; group++) {
              byte[] head = db.get(families.get("logs"), new byte[] {'H', 0, group});
              long compactedTo = ByteBuffer.wrap(head).getLong(head.length - Long.BYTES);
              if (compactedTo == 0) {
                db.deleteRange(
                    families.get("machine"), new byte[] {0, group}, new byte[] {0, group, -1});
              }
            }
          });
    }
    Path other = folder.resolve("other");
    JsonNode fromLogs = json(Sample.mesh("migrate", b, c, "--to", other, "--json"));
    int replayed =
        fromLogs.get("unappliedEntries").asInt() - fromStates.get("unappliedEntries").asInt();
    assertTrue(replayed > 20, "only %d more entries were replayed".formatted(replayed));
    assertEquals(fromStates.get("endedTasks"), fromLogs.get("endedTasks"));
    assertEquals(slicedRows(target), slicedRows(other));
  }

  /** Returns the rows of journal and memory. Leaves out the sessions, whose answers may differ. */
  private static Map<String, Bytes> slicedRows(Path backups) throws IOException {
    Path backup = new BackupFolder(backups).latest().orElseThrow();
    Files.write(backup.resolve("migrated").resolve("lock"), new byte[0]);
    Map<String, Bytes> rows = new TreeMap<>();
    try (UnmigratedStore store =
        UnmigratedStore.open(backup.resolve("migrated"), Draft.settings())) {
      store
          .reader()
          .scan(
              Keyspace.MACHINE,
              new byte[] {0, 1},
              new byte[] {0, SLICED_GROUPS + 1},
              (key, value) -> {
                if (key.length > 6 && key[6] != 0x21) {
                  rows.put(HexFormat.of().formatHex(key), Bytes.wrap(value));
                }
                return true;
              });
    }
    assertTrue(rows.size() > 200);
    return rows;
  }

  @Test
  void refusesAMinorityUnlessTheLossIsAccepted() throws IOException {
    assertRefused(
        Sample.mesh("migrate", c, "--to", target),
        ExitCode.NO_QUORUM,
        "no majority of the Raft groups [0, 1, 2, 3, 4, 5]",
        "add folders of the peers [a-",
        "--accept-loss");
    JsonNode counts = json(Sample.mesh("migrate", c, "--to", target, "--accept-loss", "--json"));
    assertEquals(2, counts.get("openTasks").asInt());
    assertContains(counts.get("notes").toString(), "acknowledged writes may be missing");
  }

  @Test
  void refusesOnePeerTwice() throws IOException {
    Path link = Files.createSymbolicLink(folder.resolve("link"), a);
    assertWrong(Sample.mesh("migrate", a, link, "--to", target), "are the same folder");
    Path copy = Sample.unpack(folder.resolve("copy")).folder("a");
    assertWrong(Sample.mesh("migrate", a, copy, "--to", target), "both folders of peer a-");
  }

  @Test
  void refusesFoldersOfDifferentMeshes() throws RocksDBException {
    sample.edit(
        "b",
        (db, families) ->
            db.put("identity/mesh".getBytes(UTF_8), Records.seal(1, "x-1".getBytes(UTF_8))));
    assertWrong(Sample.mesh("migrate", a, b, "--to", target), "founded by [x-1]", "by itself");
  }

  @Test
  void refusesTheFolderOfARunningPeer() throws IOException {
    try (FileChannel lock = FileChannel.open(b.resolve("lock"), StandardOpenOption.WRITE)) {
      lock.lock();
      assertRefused(
          Sample.mesh("migrate", a, b, "--to", target),
          ExitCode.FAILED,
          "a running peer uses " + b);
    }
  }

  @Test
  void refusesOtherFolders() {
    Path today = folder.resolve("today");
    Store.open(today, Draft.settings()).close();
    assertWrong(Sample.mesh("migrate", a, today, "--to", target), "only format 2", "'mesh up'");
    assertWrong(Sample.mesh("migrate", sample.root(), "--to", target), "not a peer's data folder");
    assertWrong(Sample.mesh("migrate", a, b), "--to BACKUP");
  }

  @Test
  void namesADamagedFolderAndLeavesNoBackup() throws IOException, RocksDBException {
    sample.edit(
        "b",
        (db, families) ->
            db.put(families.get("machine"), new byte[] {0, 2, 0, 0, 0, 1}, new byte[9]));
    Run run = Sample.mesh("migrate", a, b, c, "--to", target);
    assertRefused(run, ExitCode.FAILED, b + " cannot be read", "leave it out");
    assertFalse(run.err().contains("newcomer"), run.err());
  }

  @Test
  void writesOnlyIntoAnEmptyFolderOutsideTheOldOnes() throws IOException {
    assertWrong(Sample.mesh("migrate", a, b, "--to", a.resolve("x/y")), "must stay unchanged");
    assertWrong(Sample.mesh("migrate", a, "--local-to", a), "must stay unchanged");
    Path file = Files.writeString(folder.resolve("file"), "mine");
    assertWrong(Sample.mesh("migrate", a, b, "--to", file), "is a file");
    assertWrong(Sample.mesh("migrate", a, b, "--to", folder), "already has file");
    assertEquals("mine", Files.readString(file));
  }

  @Test
  void startsAgainAfterAnInterruption() throws IOException {
    Path draft = target.resolve(".migrating-1");
    Store running = Store.open(draft, Draft.settings());
    try (running) {
      assertContains(Sample.mesh("migrate", a, b, "--to", target).err(), "another migration");
    }
    Files.createDirectories(target.resolve(".unfinished-1"));
    assertContains(
        Sample.mesh("restore", target, "--data", folder.resolve("new")).err(), "no backup");
    json(Sample.mesh("migrate", a, b, "--to", target, "--json"));
    assertFalse(Files.exists(draft));
    assertContains(Sample.mesh("migrate", a, b, "--to", target).err(), "already has");
  }

  @Test
  void copiesLocalDataAgainButNeverOverOtherData() throws IOException {
    Path data = folder.resolve("new");
    assertEquals(
        2, json(Sample.mesh("migrate", a, "--local-to", data, "--json")).get("events").asInt());
    try (Store store = Store.open(data, Draft.settings())) {
      store.writeNow(new Batch().deleteRange(Keyspace.SNAPSHOTS, new byte[1], new byte[] {-1}));
    }
    json(Sample.mesh("migrate", a, "--local-to", data, "--json"));
    assertWrong(Sample.mesh("migrate", b, "--local-to", data), "local data of its own");
    assertWrong(Sample.mesh("migrate", a, b, "--local-to", data), "once for each peer");
  }

  private static JsonNode json(Run run) throws IOException {
    assertEquals(0, run.exitCode(), run.err());
    return Console.MAPPER.readTree(run.out());
  }

  private void assertWrong(Run run, String... parts) {
    assertRefused(run, ExitCode.WRONG_USAGE, parts);
  }

  private void assertRefused(Run run, int exitCode, String... parts) {
    assertContains(run.err(), parts);
    assertEquals(exitCode, run.exitCode());
    assertFalse(Files.exists(target));
  }

  private static void assertContains(String text, String... parts) {
    for (String part : parts) {
      assertTrue(text.contains(part), "'%s' is not in: %s".formatted(part, text));
    }
  }
}
