package dev.mesh.cli.migrate;

import com.typesafe.config.ConfigFactory;
import dev.mesh.backup.BackupFolder;
import dev.mesh.backup.Manifest;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.persistence.FileTrees;
import dev.mesh.persistence.PrivateFiles;
import dev.mesh.persistence.raftlog.HeldReplicas;
import dev.mesh.persistence.raftlog.RaftLogStore;
import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.PeerIdentity;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.MeshId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.discovery.FoundingSet;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.EntryType;
import dev.mesh.protocols.raft.log.HardState;
import dev.mesh.protocols.raft.log.LogRecord;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/**
 * A store of today's format in which a migration builds the groups, and which then becomes the
 * backup. The draft lies in a hidden subfolder of the target, where {@code mesh restore} does not
 * look. The next migration deletes the draft of an interrupted one.
 */
final class Draft implements AutoCloseable {
  private static final String PREFIX = ".migrating-";
  private static final PeerId PEER = new PeerId("migrated");
  private static final long TERM = 1;
  private static final int CHUNK_BYTES = 4 << 20;

  private final Path target;
  private final Path folder;
  private final Store store;
  private final RaftLogStore logs;
  private final List<Manifest.Group> groups = new ArrayList<>();

  private Draft(Path target, Path folder) {
    this.target = target;
    this.folder = folder;
    this.store = Store.open(folder, settings());
    this.logs = new RaftLogStore(store, MeshId.of(List.of(PEER)));
    PeerIdentity identity = new PeerIdentity(store);
    identity.claim(PEER);
    identity.putFounders(FoundingSet.of(List.of(PEER)));
  }

  static StoreSettings settings() {
    return StoreSettings.of(ConfigFactory.defaultReference());
  }

  /** Begins a draft in {@code target}, which must be a new or empty folder. */
  static Draft begin(Path target) throws IOException {
    if (Files.exists(target) && !Files.isDirectory(target)) {
      throw CliException.wrongUsage(
          "%s is a file; give --to a new or empty folder".formatted(target));
    }
    List<Path> found = list(PrivateFiles.createFolder(target));
    for (Path path : found) {
      if (!isLeftover(path)) {
        throw CliException.wrongUsage(
            "%s already has %s; give --to a new or empty folder"
                .formatted(target, path.getFileName()));
      } else if (Store.isInUse(path)) {
        throw new CliException(
            ExitCode.FAILED,
            "another migration is writing to %s; wait until it has ended".formatted(target));
      }
    }
    for (Path path : found) {
      if (path.getFileName().toString().startsWith(PREFIX)) {
        FileTrees.delete(path);
      }
    }
    return new Draft(target, Files.createTempDirectory(target, PREFIX));
  }

  /** Returns whether an interrupted migration, or its {@link BackupFolder}, leaves such a file. */
  private static boolean isLeftover(Path path) {
    String name = path.getFileName().toString();
    return name.startsWith(PREFIX) || name.startsWith(".unfinished-") || name.equals(".lock");
  }

  static List<Path> list(Path folder) throws IOException {
    try (Stream<Path> paths = Files.list(folder)) {
      return paths.sorted().toList();
    }
  }

  Store store() {
    return store;
  }

  /** Refuses to go on when the disk is nearly full, because the store would wait for space. */
  static void checkSpace(Store store) {
    if (store.diskFullReason().isPresent()) {
      throw new CliException(
          ExitCode.FAILED,
          "the disk of %s has less than %s MiB free; free some space or choose another disk, and run the command again"
              .formatted(store.folder(), (2 * settings().maxLogBytes()) >> 20));
    }
  }

  /**
   * Adds a group to the backup. Its state must be in the store.
   *
   * @param stateIndex the last entry that the state contains
   * @param unapplied the entries after the state, which the restored peer will apply
   */
  void add(GroupId group, String name, long stateIndex, List<Entry> unapplied) {
    checkSpace(store);
    Membership alone = Membership.of(List.of(PEER));
    List<LogRecord> records = new ArrayList<>();
    records.add(new LogRecord.TermAndVote(new HardState(TERM, Optional.empty())));
    if (stateIndex > 0) {
      records.add(new LogRecord.SnapshotInstalled(new SnapshotMark(stateIndex, TERM, alone)));
    }
    if (!unapplied.isEmpty()) {
      records.add(new LogRecord.Appended(unapplied.stream().map(Draft::inNewMesh).toList()));
    }
    // After a failure of this write, the next write throws.
    logs.open(group, none -> {}).append(1, records, failure -> {});
    new HeldReplicas(store, logs).add(group, alone);
    groups.add(
        new Manifest.Group(group.value(), name, stateIndex + unapplied.size(), PEER.value()));
  }

  private static Entry inNewMesh(Entry entry) {
    return entry.type() == EntryType.COMMANDS
        ? new Entry(entry.index(), TERM, EntryType.COMMANDS, entry.payload())
        : new Entry(entry.index(), TERM, EntryType.NO_OP, Bytes.EMPTY);
  }

  /** Writes the backup, and returns its folder. The folder appears only when it is complete. */
  Path finish(int slicedGroups) throws IOException {
    store.writeNow(new Batch());
    Path checkpoint = folder.resolve("checkpoint");
    store.checkpoint(checkpoint);
    List<Manifest.StoreFile> files = new ArrayList<>();
    for (Path file : list(checkpoint)) {
      files.add(describe(file));
    }
    Manifest manifest =
        new Manifest(UUID.randomUUID().toString(), slicedGroups, groups, Map.of(), files);
    return new BackupFolder(target)
        .save(
            manifest, (file, offset) -> chunk(checkpoint.resolve(file.name()), offset), new byte[0])
        .path();
  }

  private static Manifest.StoreFile describe(Path file) throws IOException {
    try (CheckedInputStream in = new CheckedInputStream(Files.newInputStream(file), new CRC32C())) {
      long bytes = in.transferTo(OutputStream.nullOutputStream());
      return new Manifest.StoreFile(
          PEER.value(), file.getFileName().toString(), bytes, in.getChecksum().getValue());
    }
  }

  private static byte[] chunk(Path file, long offset) {
    try (InputStream in = Files.newInputStream(file)) {
      in.skipNBytes(offset);
      return in.readNBytes(CHUNK_BYTES);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Deletes the draft. */
  @Override
  public void close() throws IOException {
    store.close();
    FileTrees.delete(folder);
  }
}
