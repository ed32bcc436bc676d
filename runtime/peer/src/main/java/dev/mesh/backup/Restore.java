package dev.mesh.backup;

import dev.mesh.groups.calls.CommandBatch;
import dev.mesh.lock.service.LockService;
import dev.mesh.peer.protocols.PeerMetadata;
import dev.mesh.persistence.machine.directory.FeatureGate;
import dev.mesh.persistence.raftlog.GroupCopy;
import dev.mesh.persistence.store.Migrator;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.InitialDirectory;
import dev.mesh.protocols.discovery.FoundedMesh;
import dev.mesh.protocols.discovery.FoundingSet;
import dev.mesh.protocols.locks.LockCommand;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Turns a backup into the data folder of a single peer that founds a new mesh. The peer and the
 * mesh get new ids. So the old peers cannot join, and the folder cannot be mistaken for an outdated
 * copy of an old peer's folder.
 */
public final class Restore {
  private Restore() {}

  /**
   * Writes the data folder, and returns the id of its peer. The store appears only when it is
   * complete. A backup of an older data format is migrated on the way, and stays as it is.
   */
  public static PeerId into(Path dataFolder, String peerName, Path backup) throws IOException {
    return into(dataFolder, peerName, backup, Migrator.installed());
  }

  static PeerId into(Path dataFolder, String peerName, Path backup, Migrator migrator)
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
    BackupFolder.deleteUnfinished(Files.createDirectories(dataFolder));
    Path draft = Files.createTempDirectory(dataFolder, BackupFolder.UNFINISHED);
    try {
      PeerId founder;
      try (Store store =
          Store.open(draft, BackupFolder.storeSettings(), engine -> engine, migrator)) {
        PeerMetadata metadata = PeerMetadata.in(store);
        founder = metadata.self(peerName);
        metadata.save(FoundedMesh.by(FoundingSet.of(List.of(founder))));
        Directory directory = directory(manifest, founder).startingAt(manifest.level());
        metadata.save(directory);
        Map<GroupId, Bytes> pending = new HashMap<>(tokenRaises(directory));
        BackupFolder.forEachGroup(
            backup,
            manifest,
            draft,
            migrator,
            (group, copy) ->
                copy.restoreTo(
                    store,
                    founder,
                    Optional.ofNullable(pending.remove(new GroupId(group.number())))));
        pending.forEach((group, commands) -> GroupCopy.create(store, founder, group, commands));
      }
      FileTrees.publish(draft.resolve(Store.FILES), dataFolder.resolve(Store.FILES));
      return founder;
    } finally {
      FileTrees.delete(draft);
    }
  }

  /**
   * Returns the commands that raise the fencing tokens of tasks and locks above all tokens of the
   * old mesh. The old mesh may have issued more tokens after the backup, so new tokens start at the
   * current time in microseconds. This value is high enough, because no mesh issues a million
   * tokens a second.
   */
  private static Map<GroupId, Bytes> tokenRaises(Directory directory) {
    long nowMillis = System.currentTimeMillis();
    long floor = TimeUnit.MILLISECONDS.toMicros(nowMillis);
    LedgerEntry tasks = new LedgerEntry(0);
    tasks.raiseTokens(floor);
    return Map.of(
        directory.ledger(), CommandBatch.join(List.of(tasks.toUnstampedBytes(nowMillis))),
        directory.groupNamed(LockService.GROUP).orElseThrow(),
            CommandBatch.join(List.of(new LockCommand.RaiseTokens(floor).toBytes())));
  }

  private static Directory directory(Manifest manifest, PeerId founder) {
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
