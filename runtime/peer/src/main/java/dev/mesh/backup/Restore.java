package dev.mesh.backup;

import dev.mesh.groups.calls.CommandBatch;
import dev.mesh.lock.service.LockService;
import dev.mesh.peer.protocols.PeerMetadata;
import dev.mesh.persistence.FileTrees;
import dev.mesh.persistence.PrivateFiles;
import dev.mesh.persistence.machine.directory.FeatureGate;
import dev.mesh.persistence.raftlog.GroupCopy;
import dev.mesh.persistence.store.Migrator;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.InitialDirectory;
import dev.mesh.protocols.directory.LedgerChoice;
import dev.mesh.protocols.discovery.FoundedMesh;
import dev.mesh.protocols.discovery.FoundingSet;
import dev.mesh.protocols.raft.log.Membership;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Turns a backup into the data folder of a single peer that founds a new mesh. The peer and the
 * mesh get new ids. So the old peers cannot join, and the folder cannot be mistaken for an outdated
 * copy of an old peer's folder.
 */
public final class Restore {
  private final Path backup;
  private final Manifest manifest;
  private final Path draft;
  private final Migrator migrator;
  private final NumberFloor floor = new NumberFloor(System.currentTimeMillis());

  /**
   * The origin of the old mesh, from the directories in the checkpoints. A migrated backup has
   * none. The manifest cannot carry it, because the command line of an earlier release may have
   * written that file.
   */
  private int origin = Build.BASE_LEVEL;

  /** The replicas of each ledger in the old mesh, from the same directories. */
  private int ledgerReplicas = LedgerChoice.ANY;

  private Restore(Path backup, Manifest manifest, Path draft, Migrator migrator) {
    this.backup = backup;
    this.manifest = manifest;
    this.draft = draft;
    this.migrator = migrator;
  }

  /**
   * Writes the data folder, and returns the id of its peer. The store appears only when it is
   * complete. A backup of an older data format is migrated on the way, and stays as it is.
   */
  public static PeerId into(Path dataFolder, String peerName, Path backup) throws IOException {
    return into(dataFolder, peerName, backup, LedgerChoice.ANY, line -> {});
  }

  /**
   * Works like the other method, and shares out the tasks among a number of ledgers.
   *
   * @param ledgers that number, or {@link LedgerChoice#ANY} for as many as the backup has
   * @param progress gets lines for the operator while the tasks are shared out
   */
  public static PeerId into(
      Path dataFolder, String peerName, Path backup, int ledgers, Consumer<String> progress)
      throws IOException {
    return into(dataFolder, peerName, backup, ledgers, progress, Migrator.installed());
  }

  static PeerId into(
      Path dataFolder,
      String peerName,
      Path backup,
      int ledgers,
      Consumer<String> progress,
      Migrator migrator)
      throws IOException {
    if (Files.exists(dataFolder.resolve(Store.FILES))) {
      throw new IOException(
          "%s already has a peer's data; restore into an empty folder".formatted(dataFolder));
    }
    Manifest manifest = BackupFolder.manifestOf(backup);
    Optional<String> objection = FeatureGate.THIS_BUILD.objection(manifest.level());
    if (objection.isPresent()) {
      throw new IOException("%s cannot be restored: %s".formatted(backup, objection.get()));
    }
    BackupFolder.deleteUnfinished(PrivateFiles.createFolder(dataFolder));
    Path draft = Files.createTempDirectory(dataFolder, BackupFolder.UNFINISHED);
    try {
      PeerId founder =
          new Restore(backup, manifest, draft, migrator).write(peerName, ledgers, progress);
      FileTrees.publish(draft.resolve(Store.FILES), dataFolder.resolve(Store.FILES));
      return founder;
    } finally {
      FileTrees.delete(draft);
    }
  }

  private PeerId write(String peerName, int ledgers, Consumer<String> progress) throws IOException {
    try (Store store = openStore(draft)) {
      PeerMetadata metadata = PeerMetadata.in(store);
      PeerId founder = metadata.self(peerName);
      metadata.save(FoundedMesh.by(FoundingSet.of(List.of(founder))));
      Directory old = directory(founder);
      Directory directory = new LedgerChoice(ledgers, LedgerChoice.ANY).applyTo(old);

      if (old.ledgers().size() == 1 && directory.ledgers().size() == 1) {
        copyGroups(store, founder, directory, Optional.empty());
      } else {
        try (Store scratch = openStore(Files.createTempDirectory(draft, "ledgers"))) {
          LedgerRestore tasks = new LedgerRestore(scratch, progress);
          copyGroups(store, founder, directory, Optional.of(tasks));
          tasks.writeTo(store, founder, directory.ledgers(), floor.value());
        }
      }
      metadata.save(
          new LedgerChoice(LedgerChoice.ANY, ledgerReplicas)
              .applyTo(directory)
              .startingAt(manifest.level(), origin));
      return founder;
    }
  }

  private Store openStore(Path folder) {
    return Store.open(folder, BackupFolder.storeSettings(), engine -> engine, migrator);
  }

  /**
   * Copies the groups of the backup, and raises their numbers to {@link #floor}.
   *
   * @param tasks takes the ledgers in place of the store
   */
  private void copyGroups(
      Store store, PeerId founder, Directory directory, Optional<LedgerRestore> tasks)
      throws IOException {
    Map<GroupId, Bytes> raises = new HashMap<>();
    raises.put(
        directory.groupNamed(LockService.GROUP).orElseThrow(), CommandBatch.join(floor.ofLocks()));
    for (int group = 1; group <= directory.slicedGroups(); group++) {
      raises.put(new GroupId(group), CommandBatch.join(floor.ofSlices()));
    }
    if (tasks.isEmpty()) {
      raises.put(directory.ledger(), CommandBatch.join(floor.ofLedger(floor.lossMillis())));
    }
    BackupFolder.forEachGroup(
        backup,
        manifest,
        draft,
        migrator,
        (group, copy) -> {
          GroupId id = new GroupId(group.number());
          PeerMetadata.directory(copy.source()).ifPresent(this::keepSettingsOf);
          if (tasks.isPresent() && group.name().equals(Directory.LEDGER)) {
            tasks.get().add(id, copy);
          } else {
            copy.restoreTo(store, founder, Optional.ofNullable(raises.remove(id)));
          }
        });
    raises.forEach((group, commands) -> GroupCopy.create(store, founder, group, commands));
  }

  private void keepSettingsOf(Directory old) {
    origin = old.levels().origin();
    ledgerReplicas = old.ledgerReplicas();
  }

  /** Returns the directory with the groups of the backup. */
  private Directory directory(PeerId founder) {
    Directory initial = InitialDirectory.directory(List.of(founder), manifest.slicedGroups());
    SortedMap<GroupId, Directory.GroupEntry> groups = new TreeMap<>(initial.groups());
    Membership alone = Membership.of(List.of(founder));
    for (Manifest.Group group : manifest.groups()) {
      groups.put(new GroupId(group.number()), new Directory.GroupEntry(group.name(), alone, 0));
    }
    if (manifest.groups().stream().noneMatch(it -> it.name().equals(LockService.GROUP))) {
      // Add the lock group so that its fencing tokens can be raised: the old mesh may have
      // granted its first lock after the backup.
      groups.put(
          new GroupId(groups.lastKey().value() + 1),
          new Directory.GroupEntry(LockService.GROUP, alone, 0));
    }
    return new Directory(initial.version(), initial.slicedGroups(), initial.peers(), groups);
  }
}
