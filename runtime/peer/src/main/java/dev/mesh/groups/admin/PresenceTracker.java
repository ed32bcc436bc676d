package dev.mesh.groups.admin;

import dev.mesh.persistence.machine.directory.DirectoryCommand;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Tracks which peers are reachable, and how long the others have been unreachable. Every peer
 * tracks this for itself, so that a new leader of group 0 already knows how long each peer has been
 * missing. Times are milliseconds of the caller's monotonic clock. Not thread-safe.
 */
final class PresenceTracker {
  private final PeerId self;
  private final long replaceAfterMillis;
  private final Map<PeerId, Long> missingSinceMillis = new HashMap<>();

  /**
   * Peers that have left the registry but not yet the cluster, with their incarnations. They are
   * not registered again before they restart. A peer that was removed while unreachable is not
   * listed here, so it is registered again as soon as it returns.
   */
  private final Map<PeerId, Long> leaving = new HashMap<>();

  /** The registered peers that were reachable at the last observation. */
  private Set<PeerId> present = Set.of();

  private Map<PeerId, ClusterMember> members = Map.of();
  private long nowMillis;

  PresenceTracker(PeerId self, long replaceAfterMillis) {
    this.self = self;
    this.replaceAfterMillis = replaceAfterMillis;
  }

  /** Updates this tracker with the cluster's current members. */
  void observe(Directory directory, Map<PeerId, ClusterMember> seen, long nowMillis) {
    this.nowMillis = nowMillis;
    members = Map.copyOf(seen);
    Set<PeerId> registered = directory.peers().keySet();
    present.stream()
        .filter(peer -> !registered.contains(peer) && members.containsKey(peer))
        .forEach(peer -> leaving.putIfAbsent(peer, members.get(peer).incarnation()));
    leaving.keySet().retainAll(reachable());
    present = registered.stream().filter(this::isReachable).collect(Collectors.toUnmodifiableSet());
    missingSinceMillis.keySet().retainAll(registered);
    for (PeerId peer : registered) {
      if (isReachable(peer)) {
        missingSinceMillis.remove(peer);
      } else {
        missingSinceMillis.putIfAbsent(peer, nowMillis);
      }
    }
  }

  private boolean isReachable(PeerId peer) {
    ClusterMember member = members.get(peer);
    return peer.equals(self) || (member != null && member.reachable());
  }

  /** Returns the reachable members of the cluster, registered or not, and this peer. */
  Set<PeerId> reachable() {
    Set<PeerId> reachable = new HashSet<>(Set.of(self));
    members.keySet().stream().filter(this::isReachable).forEach(reachable::add);
    return reachable;
  }

  /**
   * Returns the registered peers that have been missing for so long that their replicas are
   * replaced.
   */
  Set<PeerId> lost() {
    Set<PeerId> lost = new HashSet<>();
    missingSinceMillis.forEach((peer, sinceMillis) -> {
      if (nowMillis - sinceMillis >= replaceAfterMillis) {
        lost.add(peer);
      }
    });
    return lost;
  }

  /**
   * Returns a registration command for each reachable member that is new, or whose address or zone
   * has changed.
   */
  List<DirectoryCommand> registrations(Directory directory) {
    List<DirectoryCommand> commands = new ArrayList<>();
    new TreeMap<>(members)
        .forEach((peer, member) -> {
          boolean isLeaving = leaving.getOrDefault(peer, Long.MIN_VALUE) >= member.incarnation();
          if (member.reachable() && !isLeaving && !isUpToDate(directory, peer, member)) {
            commands.add(new DirectoryCommand.Register(peer, member.address(), member.zone()));
          }
        });
    return commands;
  }

  private static boolean isUpToDate(Directory directory, PeerId peer, ClusterMember member) {
    PeerEntry registered = directory.peers().get(peer);
    return registered != null
        && registered.address().equals(member.address())
        && registered.zone().equals(member.zone());
  }
}
