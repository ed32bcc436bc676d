package dev.mesh.protocols.directory;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.directory.Directory.GroupEntry;
import dev.mesh.protocols.raft.log.Membership;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The task ledgers that a peer's operator has asked for. The choice of the peer that founds the
 * mesh is committed in the {@link Directory}, and every other peer compares its own choice with
 * that.
 *
 * @param count the number of ledgers, or {@link #ANY}: one in a new mesh
 * @param replicas one of {@link #REPLICAS}, or {@link #ANY}: three for each of several ledgers, and
 *     as many as the other groups have for a single ledger
 */
public record LedgerChoice(int count, int replicas) {
  /** Accepts the value that the mesh has. */
  public static final int ANY = 0;

  /** The numbers of replicas that a ledger can have. */
  public static final List<Integer> REPLICAS =
      List.of(ReplicaPlacement.SMALL, ReplicaPlacement.FULL);

  /** Returns this choice with the replicas of a restored mesh, unless it has its own. */
  public LedgerChoice orReplicas(int restored) {
    return replicas == ANY ? new LedgerChoice(count, restored) : this;
  }

  /**
   * Returns the directory with which to found a mesh. Further ledgers get the next free group
   * numbers, and the ledgers with the highest numbers are dropped if there are too many. Ledger 0
   * keeps its members, because its replicas start before the founders have agreed on a directory.
   */
  public Directory applyTo(Directory first) {
    List<GroupId> before = first.ledgers();
    int wanted = count == ANY ? before.size() : count;
    SortedMap<GroupId, GroupEntry> groups = new TreeMap<>(first.groups());
    groups.keySet().removeAll(before.stream().skip(wanted).toList());
    for (int ledger = before.size(); ledger < wanted; ledger++) {
      groups.put(new GroupId(groups.lastKey().value() + 1), groups.get(first.ledger()));
    }
    LedgerPlacement.of(with(first, groups, wanted), Ring.of(first.ringZones()))
        .forEach((group, peers) -> {
          if (!before.contains(group)) {
            groups.put(group, new GroupEntry(Directory.LEDGER, Membership.of(peers), 0));
          }
        });
    return with(first, groups, wanted);
  }

  private Directory with(Directory first, SortedMap<GroupId, GroupEntry> groups, int ledgers) {
    int usual = ledgers == 1 ? ReplicaPlacement.FULL : ReplicaPlacement.SMALL;
    return new Directory(
        first.version(),
        first.slicedGroups(),
        first.peers(),
        groups,
        first.levels(),
        replicas == ANY ? usual : replicas);
  }

  /**
   * Returns why a peer with this choice does not fit into a founded or restored mesh; empty if it
   * fits. A restored mesh gets its number of replicas only when it is founded.
   */
  public Optional<String> objection(Directory mesh) {
    int ledgers = mesh.ledgers().size();
    if (count != ANY && count != ledgers) {
      return Optional.of(
          "mesh.replication.ledgers (--ledgers) is %d at this peer, but the mesh has %d; leave it out, or restore a backup with 'mesh restore --ledgers %d'"
              .formatted(count, ledgers, count));
    } else if (mesh.isFounded() && replicas != ANY && replicas != mesh.ledgerReplicas()) {
      return Optional.of(
          "mesh.replication.ledger-replicas is %d at this peer, but the mesh was founded with %d; leave it out"
              .formatted(replicas, mesh.ledgerReplicas()));
    }
    return Optional.empty();
  }
}
