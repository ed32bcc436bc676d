package dev.mesh.backup;

import com.typesafe.config.ConfigFactory;
import dev.mesh.backup.Manifest.StoreFile;
import dev.mesh.json.JsonValues;
import dev.mesh.pbft.PbftBackup;
import dev.mesh.persistence.FileTrees;
import dev.mesh.persistence.PrivateFiles;
import dev.mesh.persistence.raftlog.GroupCopy;
import dev.mesh.persistence.store.Migrator;
import dev.mesh.persistence.store.ReadOnlyStore;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A folder with one subfolder for each backup, named by its time. Unchanged files are hard links to
 * the files of the previous backup. So each backup is complete, and any backup can be deleted.
 */
public record BackupFolder(Path root) {
  private static final String MANIFEST = "backup.json";
  private static final String PBFT = "pbft.backup";
  static final String UNFINISHED = ".unfinished-";
  private static final DateTimeFormatter NAME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH-mm-ss.SSS'Z'").withZone(ZoneOffset.UTC);

  /** Gets the chunk of a file that begins at an offset. */
  @FunctionalInterface
  public interface Download {
    byte[] chunk(StoreFile file, long offset);
  }

  public record Saved(Path path, int groups, long copiedBytes, long reusedBytes) {}

  /**
   * Downloads and checks a backup. The subfolder appears only when the whole backup is on disk.
   *
   * @param pbft a {@link PbftBackup}; empty for none
   */
  public Saved save(Manifest manifest, Download download, byte[] pbft) throws IOException {
    Path lock = PrivateFiles.createFolder(root).resolve(".lock");
    try (FileChannel file =
        FileChannel.open(lock, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      if (file.tryLock() == null) {
        throw new IOException(
            "another backup is writing to %s; wait until it has ended".formatted(root));
      }
      deleteUnfinished(root);
      return write(manifest, download, pbft);
    }
  }

  private Saved write(Manifest manifest, Download download, byte[] pbft) throws IOException {
    Path target = root.resolve(NAME.format(Instant.now()));
    Optional<Path> previous = latest();
    Path draft = Files.createTempDirectory(root, UNFINISHED); // only its owner can read it
    try {
      long copiedBytes = 0;
      for (StoreFile file : manifest.files()) {
        Files.createDirectories(file.pathIn(draft).getParent());
        if (previous.isPresent() && file.isIntactIn(previous.get())) {
          reuse(file.pathIn(previous.get()), file.pathIn(draft));
        } else {
          copy(file, download, draft);
          copiedBytes += file.bytes();
        }
      }
      Map<String, Long> pbftGroups = writePbft(draft, pbft);
      writeManifest(draft, manifest, pbftGroups);
      FileTrees.publish(draft, target);
      return new Saved(
          target,
          manifest.groups().size() + pbftGroups.size(),
          copiedBytes + pbft.length,
          manifest.files().stream().mapToLong(StoreFile::bytes).sum() - copiedBytes);
    } finally {
      FileTrees.delete(draft);
    }
  }

  /** Writes and checks the states of the pBFT groups, and returns their sequence numbers. */
  private static Map<String, Long> writePbft(Path draft, byte[] pbft) throws IOException {
    Map<String, Long> sequences = new TreeMap<>();
    if (pbft.length > 0) {
      PbftBackup.read(Files.write(draft.resolve(PBFT), pbft))
          .groups()
          .forEach(group -> sequences.put(group.name(), group.sequence()));
    }
    return sequences;
  }

  /** Checks the groups, and writes the manifest with the commit index of each group's copy. */
  private static void writeManifest(Path draft, Manifest planned, Map<String, Long> pbftGroups)
      throws IOException {
    List<Manifest.Group> exact = new ArrayList<>();
    forEachGroup(
        draft,
        planned,
        draft,
        Migrator.installed(),
        (it, copy) ->
            exact.add(new Manifest.Group(it.number(), it.name(), copy.index(), it.peer())));
    for (String peer : planned.groups().stream().map(Manifest.Group::peer).distinct().toList()) {
      checkRows(draft, peer);
    }
    exact.sort(Comparator.comparingInt(Manifest.Group::number));
    Manifest manifest =
        new Manifest(
            planned.id(),
            planned.slicedGroups(),
            planned.level(),
            exact,
            pbftGroups,
            planned.files());
    Files.write(draft.resolve(MANIFEST), JsonValues.write(manifest).toArray());
  }

  /** A file may have been damaged on its peer's disk, before that peer computed its checksum. */
  private static void checkRows(Path draft, String peer) throws IOException {
    try (ReadOnlyStore store =
        ReadOnlyStore.openCheckpoint(
            draft.resolve(peer), storeSettings(), draft, Migrator.installed())) {
      store.verify();
    } catch (StoreException e) {
      throw new IOException(
          "the copy of peer '%s' could not be restored: %s".formatted(peer, e.getMessage()), e);
    }
  }

  /** Deletes the remains of interrupted backups or restores in a folder. */
  static void deleteUnfinished(Path root) throws IOException {
    try (Stream<Path> all = Files.list(root)) {
      for (Path draft :
          all.filter(it -> it.getFileName().toString().startsWith(UNFINISHED)).toList()) {
        FileTrees.delete(draft);
      }
    }
  }

  private static void reuse(Path old, Path next) throws IOException {
    try {
      Files.createLink(next, old);
    } catch (FileSystemException | UnsupportedOperationException e) {
      Files.copy(old, next); // the file system has no hard links
    }
  }

  private static void copy(StoreFile file, Download download, Path backup) throws IOException {
    try (OutputStream out = Files.newOutputStream(file.pathIn(backup))) {
      for (long offset = 0; offset < file.bytes(); ) {
        byte[] chunk = download.chunk(file, offset);
        if (chunk.length == 0) {
          throw new IOException(
              "%s of %s ends early; begin the backup again".formatted(file.name(), file.peer()));
        }
        out.write(chunk);
        offset += chunk.length;
      }
    }
  }

  /** Returns the newest backup in this folder, or this folder if it is a backup itself. */
  public Optional<Path> latest() throws IOException {
    try (Stream<Path> all = Files.list(root)) {
      return Stream.concat(
              Stream.of(root),
              all.filter(it -> it.getFileName().toString().matches("[\\d-]+T[\\d.-]+Z")))
          .filter(it -> Files.exists(it.resolve(MANIFEST)))
          .max(Comparator.naturalOrder());
    }
  }

  /**
   * Checks the file with a backup's pBFT groups, and returns its path; empty if the backup has no
   * such groups.
   */
  public static Optional<Path> pbftFileOf(Path backup) throws IOException {
    if (manifestOf(backup).pbftGroups().isEmpty()) {
      return Optional.empty();
    }
    PbftBackup.read(backup.resolve(PBFT));
    return Optional.of(backup.resolve(PBFT));
  }

  public static Manifest manifestOf(Path backup) throws IOException {
    Path file = backup.resolve(MANIFEST);
    try {
      return JsonValues.read(Bytes.wrap(Files.readAllBytes(file)), Manifest.class);
    } catch (IllegalArgumentException e) {
      throw new IOException(
          "%s is damaged, or a newer build has written it (%s); run the build that wrote it, or use another backup"
              .formatted(file, e.getMessage()),
          e);
    }
  }

  /**
   * Checks all files of a backup, and then reads the backup's groups one by one, in this build's
   * data format.
   *
   * @param scratch the folder in which copies of the files are migrated, if they need it
   */
  static void forEachGroup(
      Path backup,
      Manifest manifest,
      Path scratch,
      Migrator migrator,
      BiConsumer<Manifest.Group, GroupCopy> reader)
      throws IOException {
    for (StoreFile file : manifest.files()) {
      if (!file.isIntactIn(backup)) {
        throw new IOException(
            "%s is missing or damaged; make or use another backup".formatted(file.pathIn(backup)));
      }
    }
    Map<String, List<Manifest.Group>> byPeer =
        manifest.groups().stream().collect(Collectors.groupingBy(Manifest.Group::peer));
    byPeer.forEach((peer, groups) -> {
      try (ReadOnlyStore store =
          ReadOnlyStore.openCheckpoint(backup.resolve(peer), storeSettings(), scratch, migrator)) {
        for (Manifest.Group group : groups) {
          reader.accept(group, new GroupCopy(store, new GroupId(group.number()), group.index()));
        }
      }
    });
  }

  static StoreSettings storeSettings() {
    return StoreSettings.of(ConfigFactory.defaultReference(BackupFolder.class.getClassLoader()));
  }
}
