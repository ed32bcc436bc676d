package dev.mesh.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.backup.Manifest.StoreFile;
import dev.mesh.json.JsonValues;
import dev.mesh.persistence.machine.GroupChanges;
import dev.mesh.persistence.machine.GroupStore;
import dev.mesh.persistence.migration.Migrations;
import dev.mesh.persistence.migration.Rewrite;
import dev.mesh.persistence.raftlog.GroupCopy;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Migrator;
import dev.mesh.persistence.store.PeerIdentity;
import dev.mesh.persistence.store.Records;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.LedgerChoice;
import dev.mesh.protocols.discovery.FoundingSet;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores backups of other data formats. The later build here has a new version of one row. */
class RestoreTest {
  private static final PeerId PEER = new PeerId("a");
  private static final GroupId GROUP = new GroupId(1);
  private static final byte[] KEY = "key".getBytes(UTF_8);
  private static final int OLD_ROW = 7;
  private static final int NEW_ROW = 8;

  private static final Migrations THIS_BUILD = new Migrations();
  private static final Migrations LATER_BUILD =
      THIS_BUILD.then(
          1,
          new Rewrite(
              "new rows",
              Keyspace.MACHINE,
              Bytes.EMPTY,
              Bytes.wrap(new byte[] {-1}),
              (store, key, record, changes) -> {
                if (Records.version(record) == OLD_ROW) {
                  String old =
                      UTF_8.decode(Records.open(record, OLD_ROW, store, Keyspace.MACHINE, key))
                          + "";
                  byte[] value = (old + ", migrated").getBytes(UTF_8);
                  changes.put(Keyspace.MACHINE, key, Records.seal(NEW_ROW, value));
                }
              }));

  @TempDir private Path temp;

  @Test
  void theStateInABackupGoesThroughTheStepsAndTheBackupStaysAsItIs() throws IOException {
    Path backup = backupBy(THIS_BUILD);
    assertEquals("value, migrated", restoredValue(backup, "later", LATER_BUILD));
    assertEquals("value", restoredValue(backup, "same", THIS_BUILD));
  }

  @Test
  void aBackupOfANewerFormatIsRefused() throws IOException {
    Path backup = backupBy(LATER_BUILD);
    Path data = temp.resolve("data");
    String message =
        assertThrows(StoreException.class, () -> Restore.into(data, "b", backup)).getMessage();
    assertTrue(message.contains("run the newer build"), message);
    assertEquals(List.of(), list(data));
  }

  @Test
  void aManifestWithAnUnknownFieldIsRefused() throws IOException {
    Path backup = backupBy(THIS_BUILD);
    Path manifest = backup.resolve("backup.json");
    Files.writeString(manifest, "{\"later\":1," + Files.readString(manifest).substring(1));
    String message =
        assertThrows(IOException.class, () -> Restore.into(temp.resolve("data"), "b", backup))
            .getMessage();
    assertTrue(message.contains("run the build that wrote it"), message);
  }

  @Test
  void theRemainsOfAKilledRestoreAreDeleted() throws IOException {
    Path data = temp.resolve("data");
    Files.createDirectories(data.resolve(BackupFolder.UNFINISHED + "1").resolve(Store.FILES));
    Restore.into(data, "b", backupBy(THIS_BUILD));
    assertEquals(List.of(data.resolve(Store.FILES)), list(data));
  }

  @Test
  void aSavedBackupAndItsRestoredStoreArePrivate() throws IOException {
    Path source = backupBy(THIS_BUILD);
    Path root = temp.resolve("backups");
    BackupFolder.Download download =
        (file, offset) -> assertDoesNotThrow(() -> Files.readAllBytes(file.pathIn(source)));
    Path saved =
        new BackupFolder(root).save(BackupFolder.manifestOf(source), download, new byte[0]).path();
    Restore.into(temp.resolve("data"), "b", saved);

    assertEquals("rwx------", rights(root));
    for (Path top : List.of(saved, temp.resolve("data").resolve(Store.FILES))) {
      try (Stream<Path> all = Files.walk(top)) {
        for (Path path : all.toList()) {
          assertTrue(rights(path).endsWith("------"), path + " has " + rights(path));
        }
      }
    }
  }

  private static String rights(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }

  private String restoredValue(Path backup, String folder, Migrator build) throws IOException {
    Restore.into(temp.resolve(folder), "b", backup, LedgerChoice.ANY, line -> {}, build);
    try (Store store = open(temp.resolve(folder), build)) {
      return GroupStore.open(store, GROUP, NEW_ROW).get(KEY).asUtf8();
    }
  }

  /** Writes a backup with one group, which has one row. */
  private Path backupBy(Migrator build) throws IOException {
    Path backup = temp.resolve("backup");
    Path files = Files.createDirectories(backup.resolve(PEER.value())).resolve(Store.FILES);
    try (Store store = open(temp.resolve("old"), build)) {
      new PeerIdentity(store).putFounders(FoundingSet.of(List.of(PEER)));
      GroupCopy.create(store, PEER, GROUP, Bytes.utf8("put"));
      GroupStore state = GroupStore.open(store, GROUP, OLD_ROW);
      GroupChanges changes = state.changes();
      changes.put(KEY, Bytes.utf8("value"));
      state.commit(1, changes);
      state.barrier().toCompletableFuture().join();
      store.checkpoint(files);
    }
    List<StoreFile> listed = new ArrayList<>();
    for (Path file : list(files)) {
      listed.add(StoreFile.of(PEER.value(), file));
    }
    Manifest.Group group = new Manifest.Group(GROUP.value(), "slices", 1, PEER.value());
    Manifest manifest = new Manifest("id", 1, List.of(group), Map.of(), listed);
    Files.write(backup.resolve("backup.json"), JsonValues.write(manifest).toArray());
    return backup;
  }

  private static Store open(Path folder, Migrator build) {
    return Store.open(folder, BackupFolder.storeSettings(), engine -> engine, build);
  }

  private static List<Path> list(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.toList();
    }
  }
}
