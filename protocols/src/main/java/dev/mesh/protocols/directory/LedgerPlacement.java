package dev.mesh.protocols.directory;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Chooses the peers that hold and lead the ledgers of a mesh that has several. The {@link Ring}
 * alone would often give one peer two of a few ledgers, and that peer would limit the whole mesh.
 *
 * <p>Each ledger is led by a peer that leads the fewest so far. Its other replicas go to the zones
 * with the fewest copies, and there to the peers with the least work. The ring decides between
 * equal peers. Witnesses come last, except as the third replica between exactly two zones.
 */
final class LedgerPlacement {
  /** A leader has about this many times the work of a follower. */
  private static final int LEADER_WORK = 3;

  private final Map<PeerId, String> zones;
  private final boolean needsWitness;
  private final Map<PeerId, Integer> work = new HashMap<>();

  private LedgerPlacement(Map<PeerId, String> zones) {
    this.zones = zones;
    Predicate<String> isWitness = Directory::isWitness;
    this.needsWitness = Set.copyOf(zones.values()).stream().filter(isWitness.negate()).count() == 2;
  }

  /**
   * Returns the peers of each ledger, its leader first. Returns no entry if the directory has only
   * one ledger, which is placed like any other group.
   *
   * @param ring the peers that may hold replicas
   */
  static Map<GroupId, List<PeerId>> of(Directory directory, Ring ring) {
    List<GroupId> ledgers = directory.ledgers();
    Map<GroupId, List<PeerId>> placed = new HashMap<>();
    if (ledgers.size() > 1 && !ring.peers().isEmpty()) {
      LedgerPlacement placement = new LedgerPlacement(directory.ringZones());
      for (GroupId ledger : ledgers) {
        placed.put(ledger, new ArrayList<>(List.of(placement.chooseLeader(ledger, ring))));
      }
      int peers = directory.ringZones().size();
      for (GroupId ledger : ledgers) {
        int count = Math.min(directory.replicasOf(ledger, peers), ring.peers().size());
        placement.addFollowers(
            placed.get(ledger), count, ring.clockwise(ledger.toString()).toList());
      }
    }
    return placed;
  }

  private PeerId chooseLeader(GroupId ledger, Ring ring) {
    PeerId leader =
        ring.clockwise(ledger.toString())
            .sorted(Comparator.comparing(this::isWitness).thenComparingInt(this::workOf))
            .findFirst()
            .orElseThrow();
    work.merge(leader, LEADER_WORK, Integer::sum);
    return leader;
  }

  private void addFollowers(List<PeerId> replicas, int count, List<PeerId> clockwise) {
    Comparator<PeerId> order =
        Comparator.comparing((PeerId peer) -> isWitness(peer) && !needsWitness)
            .thenComparingLong(peer -> copiesInZoneOf(peer, replicas))
            .thenComparingInt(this::workOf);
    while (replicas.size() < count) {
      PeerId follower =
          clockwise.stream()
              .filter(peer -> !replicas.contains(peer))
              .sorted(order)
              .findFirst()
              .orElseThrow();
      replicas.add(follower);
      work.merge(follower, 1, Integer::sum);
    }
  }

  private long copiesInZoneOf(PeerId peer, List<PeerId> replicas) {
    return replicas.stream().filter(it -> zones.get(it).equals(zones.get(peer))).count();
  }

  private int workOf(PeerId peer) {
    return work.getOrDefault(peer, 0);
  }

  private boolean isWitness(PeerId peer) {
    return Directory.isWitness(zones.get(peer));
  }
}
