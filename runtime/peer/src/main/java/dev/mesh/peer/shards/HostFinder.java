package dev.mesh.peer.shards;

import dev.mesh.peer.protocols.ClusterMembership;
import dev.mesh.peer.protocols.PeerContext;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Ring;
import dev.mesh.protocols.placement.HashPlacement;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.NoDowning;

/** Derives the {@link Hosts} from Pekko's cluster and the peer's state. Not thread-safe. */
final class HostFinder {
  private final Cluster cluster;
  private final PeerContext peer;
  private final String role;
  private Map<PeerId, String> zones = Map.of();
  private HashPlacement ring = new HashPlacement(Ring.of(zones));
  private IntFunction<List<PeerId>> spread = ring::spread;

  HostFinder(ActorSystem<?> system, PeerContext peer) {
    this.cluster = Cluster.get(system);
    this.peer = peer;
    this.role = Region.role(cluster);
  }

  Hosts find() {
    updateRing();
    Map<PeerId, String> answering = new HashMap<>();
    SortedSet<String> strangers = new TreeSet<>();
    SortedSet<String> silent = new TreeSet<>();
    Set<Member> unreachable = cluster.state().getUnreachable();
    for (Member member : cluster.state().getMembers()) {
      String address = ClusterMembership.hostPort(member.address());
      Optional<PeerId> id = peer.refs().peerAt(address).filter(peer.state().registry()::contains);
      if (!member.status().equals(MemberStatus.up()) || id.filter(peer::isStopping).isPresent()) {
        continue;
      }
      if (id.isPresent() && isInReach(id.get()) && !unreachable.contains(member)) {
        answering.put(id.get(), address);
      } else if (id.isPresent()) {
        silent.add(address);
      } else if (member.hasRole(role)) {
        strangers.add(address);
      }
    }
    Map<PeerId, String> available = new HashMap<>(answering);
    available.keySet().removeIf(id -> !canHost(id));
    Optional<Finding> obstacle =
        peer.settings().manageCluster() ? Optional.empty() : obstacle(strangers, silent);
    return new Hosts(ring, spread, Map.copyOf(available), obstacle, Set.copyOf(answering.values()));
  }

  /** The ring has the registered peers that are no witnesses, so a failure does not change it. */
  private void updateRing() {
    Map<PeerId, String> latest = peer.state().directory().ringZones();
    latest.values().removeIf(Directory::isWitness);
    if (!latest.equals(zones)) {
      zones = latest;
      ring = new HashPlacement(Ring.of(latest));
      HashPlacement current = ring;
      Map<Integer, List<PeerId>> known = new ConcurrentHashMap<>();
      spread = count -> known.computeIfAbsent(count, current::spread);
    }
  }

  private boolean isInReach(PeerId id) {
    return id.equals(peer.id()) || peer.state().reachable().contains(id);
  }

  private boolean canHost(PeerId id) {
    boolean isReadOnly = id.equals(peer.id()) && peer.state().refusal().isPresent();
    return !isReadOnly && zones.containsKey(id);
  }

  private Optional<Finding> obstacle(Set<String> strangers, Set<String> silent) {
    if (!strangers.isEmpty()) {
      return obstacle(
          "has members that are no peers",
          strangers,
          "add \"%s\" to pekko.cluster.roles at all peers, and at no other member"
              .formatted(Region.PEER_ROLE));
    } else if (silent.isEmpty()) {
      return Optional.empty();
    } else if (cluster.downingProvider() instanceof NoDowning) {
      return obstacle(
          "removes no dead member",
          silent,
          "set pekko.cluster.downing-provider-class, or down the member yourself");
    }
    return obstacle("still has silent members", silent, "wait until the cluster has removed them");
  }

  private static Optional<Finding> obstacle(String what, Set<String> members, String remedy) {
    return Optional.of(
        new Finding(
            "shards cannot move, because the application's cluster %s (%s); stand-ins do their work"
                .formatted(what, String.join(", ", members)),
            remedy));
  }
}
