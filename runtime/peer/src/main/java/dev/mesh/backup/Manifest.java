package dev.mesh.backup;

import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.Names;
import dev.mesh.protocols.directory.Build;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/**
 * The contents of a backup.
 *
 * @param id the backup's id, which identifies the peers' checkpoints while the backup is under way
 * @param slicedGroups the mesh's {@code mesh.replication.groups}
 * @param level the mesh's feature level after all groups were copied; a restored mesh starts there
 * @param groups all groups but group 0, which a restore creates from scratch
 * @param pbftGroups the sequence number at which each pBFT group was copied, by the group's name
 */
public record Manifest(
    String id,
    int slicedGroups,
    int level,
    List<Group> groups,
    Map<String, Long> pbftGroups,
    List<StoreFile> files) {
  /**
   * Begins the id of a backup that is no {@link ConsistentCut}. Release 0.3 refuses a new field.
   */
  static final String APART = "apart-";

  public Manifest {
    pbftGroups = Objects.requireNonNullElse(pbftGroups, Map.of()); // absent in older backups
    level = Math.max(level, Build.BASE_LEVEL); // absent in older backups
  }

  /** Describes a backup at the base level. */
  public Manifest(
      String id,
      int slicedGroups,
      List<Group> groups,
      Map<String, Long> pbftGroups,
      List<StoreFile> files) {
    this(id, slicedGroups, Build.BASE_LEVEL, groups, pbftGroups, files);
  }

  /** Returns what an operator must know if the groups were copied at different instants. */
  public Optional<String> warning() {
    return Optional.of(
            "this backup has the Raft groups of different instants, so a restore may lack tasks that schedules submitted meanwhile; the log of the peer that made it says why")
        .filter(text -> id.startsWith(APART));
  }

  /** A group at one commit index, and the peer whose checkpoint contains the group. */
  public record Group(int number, String name, long index, String peer) {}

  /** A file in a peer's checkpoint. */
  public record StoreFile(String peer, String name, long bytes, long crc32c) {
    public StoreFile {
      if (!Stream.of(peer, name)
          .allMatch(it -> Names.isValid(it, 100, "._-") && !it.equals(".."))) {
        throw new IllegalArgumentException(
            "'%s/%s' is not the name of a file in a backup".formatted(peer, name));
      }
    }

    /** Reads a file to compute its checksum. */
    static StoreFile of(String peer, Path file) throws IOException {
      try (CheckedInputStream in =
          new CheckedInputStream(Files.newInputStream(file), new CRC32C())) {
        long bytes = in.transferTo(OutputStream.nullOutputStream());
        return new StoreFile(
            peer, file.getFileName().toString(), bytes, in.getChecksum().getValue());
      }
    }

    Path pathIn(Path backup) {
      return backup.resolve(peer).resolve(Store.FILES).resolve(name);
    }

    boolean isIntactIn(Path backup) throws IOException {
      return Files.exists(pathIn(backup)) && equals(of(peer, pathIn(backup)));
    }
  }
}
