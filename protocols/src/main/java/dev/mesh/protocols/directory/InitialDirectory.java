package dev.mesh.protocols.directory;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory.GroupEntry;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.directory.Directory.PeerStatus;
import dev.mesh.protocols.raft.log.Membership;
import java.util.Collection;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The directory of a new mesh, before group 0 has committed anything. It depends only on the
 * founders' ids and on {@link Directory#slicedGroups}, so all founders compute the same directory.
 * Zones and addresses are not known yet.
 */
public final class InitialDirectory {
  private static final String UNKNOWN = "";

  private InitialDirectory() {}

  /** Returns the directory of version 0. The ring decides the first members of each group. */
  public static Directory directory(Collection<PeerId> founders, int slicedGroups) {
    SortedMap<PeerId, PeerEntry> peers = new TreeMap<>();
    SortedMap<PeerId, String> zones = new TreeMap<>();
    for (PeerId founder : founders) {
      peers.put(founder, new PeerEntry(UNKNOWN, UNKNOWN, PeerStatus.ACTIVE));
      zones.put(founder, UNKNOWN);
    }
    Ring ring = Ring.of(zones);
    SortedMap<GroupId, GroupEntry> groups = new TreeMap<>();
    for (int number = 0; number <= slicedGroups + 1; number++) {
      GroupId group = new GroupId(number);
      String name = number > slicedGroups ? Directory.LEDGER : "";
      groups.put(group, new GroupEntry(name, Membership.of(ReplicaPlacement.of(group, ring)), 0));
    }
    return new Directory(0, slicedGroups, peers, groups);
  }
}
