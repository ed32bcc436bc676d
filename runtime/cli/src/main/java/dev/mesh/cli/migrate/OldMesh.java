package dev.mesh.cli.migrate;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.groups.calls.CommandBatch;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.EntryType;
import dev.mesh.protocols.raft.log.Membership;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The data folders of one stopped mesh of format 2.
 *
 * <p>Each group is read from the replica that would win an election among the folders. If the
 * folders are a majority of the group's voters, that replica has every acknowledged write (Raft
 * §5.4.1). All its entries count as committed, as they would once the replica led the group.
 */
final class OldMesh implements AutoCloseable {
  private final SortedMap<PeerId, OldFolder> folders = new TreeMap<>();

  private OldMesh() {}

  /** Opens the folders, and checks that they belong to different peers of one mesh. */
  static OldMesh open(List<Path> paths) throws IOException {
    OldMesh mesh = new OldMesh();
    try {
      for (Path path : paths) {
        mesh.add(path);
      }
      return mesh;
    } catch (IOException | RuntimeException e) {
      mesh.close();
      throw e;
    }
  }

  private void add(Path path) throws IOException {
    for (OldFolder known : folders.values()) {
      if (Files.exists(path) && Files.isSameFile(path, known.path())) {
        throw CliException.wrongUsage(
            "%s and %s are the same folder; name each peer's folder once"
                .formatted(known.path(), path));
      }
    }
    OldFolder folder = OldFolder.open(path);
    try {
      folders.put(checkedPeer(folder), folder);
    } catch (RuntimeException e) {
      folder.close();
      throw e;
    }
  }

  private PeerId checkedPeer(OldFolder folder) {
    if (folder.founders().isEmpty()) {
      throw CliException.wrongUsage(
          "%s belongs to no mesh; leave it out, and use --local-to if it has a local journal"
              .formatted(folder.path()));
    }
    PeerId peer = folder.peer().orElseThrow();
    for (OldFolder known : folders.values()) {
      if (!known.founders().equals(folder.founders())) {
        throw CliException.wrongUsage(
            "%s belongs to the mesh founded by %s, and %s to the mesh founded by %s; migrate each mesh by itself"
                .formatted(known.path(), known.founders(), folder.path(), folder.founders()));
      }
    }
    if (folders.containsKey(peer)) {
      throw CliException.wrongUsage(
          "%s and %s are both folders of peer %s; name only the one that the peer used last"
              .formatted(folders.get(peer).path(), folder.path(), peer));
    }
    return peer;
  }

  Collection<OldFolder> folders() {
    return folders.values();
  }

  /** Returns the most up-to-date replica of a group; empty if no folder has a replica. */
  Optional<OldReplica> replica(GroupId group) {
    return folders.values().stream()
        .flatMap(folder -> OldReplica.read(folder, group).stream())
        .max(OldReplica.UP_TO_DATE);
  }

  /** Returns the latest directory, with the groups that so far exist only in the log of group 0. */
  OldDirectory directory() {
    Optional<OldReplica> replica = replica(GroupId.META);
    OldDirectory directory =
        Stream.concat(
                folders.values().stream().flatMap(folder -> folder.directory().stream()),
                replica.flatMap(it -> it.get(OldDirectory.KEY)).map(OldDirectory::read).stream())
            .max(Comparator.comparingLong(OldDirectory::version))
            .orElseThrow(() ->
                new CliException(
                    ExitCode.FAILED,
                    "the folders of %s have no list of Raft groups, so these peers never served; name the folders of the other peers"
                        .formatted(folders.keySet())));
    for (Entry entry : replica.map(OldReplica::unapplied).orElse(List.of())) {
      if (entry.type() == EntryType.COMMANDS) {
        for (Bytes command : CommandBatch.split(entry.payload())) {
          directory = directory.after(command);
        }
      }
    }
    return directory;
  }

  /**
   * Returns the groups whose folders are no majority, each with the voters whose folders are
   * absent. Both the log's voters and the directory's voters count, because either list may be the
   * later one.
   */
  SortedMap<GroupId, NavigableSet<PeerId>> withoutMajority(OldDirectory directory) {
    SortedMap<GroupId, NavigableSet<PeerId>> lacking = new TreeMap<>();
    directory
        .groups()
        .forEach((id, group) -> {
          NavigableSet<PeerId> absent = new TreeSet<>(absentOfMinority(group.members()));
          replica(id).ifPresent(it -> absent.addAll(absentOfMinority(it.members())));
          if (!absent.isEmpty()) {
            lacking.put(id, absent);
          }
        });
    return lacking;
  }

  /** Returns the voters without a folder, unless the other voters are a majority. */
  private List<PeerId> absentOfMinority(Membership members) {
    List<PeerId> absent = members.voters().stream().filter(it -> !folders.containsKey(it)).toList();
    return members.isMajority(members.voters().size() - absent.size()) ? List.of() : absent;
  }

  @Override
  public void close() {
    folders.values().forEach(OldFolder::close);
  }
}
