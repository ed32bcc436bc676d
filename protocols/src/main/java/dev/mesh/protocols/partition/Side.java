package dev.mesh.protocols.partition;

import static dev.mesh.protocols.heartbeat.LinkReport.WORST_GRADE;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Quorum;
import dev.mesh.protocols.partition.PartitionJudge.Connectivity;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The registered peers that go on together. The side follows from the reports on the links alone,
 * so all peers that know the same reports find the same side.
 *
 * <p>A cut link does not say which of its ends is at fault, but the grades of the other links do.
 * So the side is built around the majority with the best links:
 *
 * <ol>
 *   <li>The <b>core</b> is the largest {@link Clique} of links up to a grade, for the lowest grade
 *       at which that clique is a majority. The links of a read-only peer count one grade worse, so
 *       that a hiccup does not let that peer displace a writable one.
 *   <li>A peer is <b>unsteady</b> if its links with most of a good core have a grade, and one of
 *       them the worst. Once it is read-only, it stays out until its links are better. Otherwise it
 *       would return between any two silences, and take tasks, shards and leaderships that it
 *       cannot serve.
 *   <li>The side is the core, and the largest clique of the other peers that hear the whole core.
 * </ol>
 *
 * <p>If no link has a grade, or no majority hears each other, the side is the largest clique.
 *
 * @param peers peers that all hear each other; the majority side if they are a majority
 * @param core the peers of the side that hear each other best
 * @param unsteady the unsteady peers, on the side or not
 */
record Side(Set<PeerId> peers, Set<PeerId> core, Set<PeerId> unsteady) {
  static final Side NONE = new Side(Set.of(), Set.of(), Set.of());

  /** The worst grade of a good core. If all links are bad, no peer is singled out. */
  private static final int GOOD_GRADE = 1;

  Side {
    peers = Set.copyOf(peers);
    core = Set.copyOf(core);
    unsteady = Set.copyOf(unsteady);
  }

  static Side of(Set<PeerId> registry, Connectivity known) {
    Set<PeerId> live = new HashSet<>(registry);
    live.retainAll(known.live());
    if (known.grades().values().stream().anyMatch(grades -> !grades.isEmpty())) {
      for (int limit = 0; limit <= WORST_GRADE + 1; limit++) {
        Set<PeerId> core = Clique.largest(live, worseThan(limit, live, known), known.writable());
        if (!core.isEmpty() && Quorum.isMajority(core.size(), registry.size())) {
          return around(core, limit <= GOOD_GRADE, live, known);
        }
      }
    }
    Set<PeerId> largest = Clique.largest(live, known.unheard(), known.writable());
    return new Side(largest, largest, Set.of());
  }

  /** Returns, for each peer, the other ends of its links that are cut or worse than a grade. */
  private static Map<PeerId, Set<PeerId>> worseThan(
      int limit, Set<PeerId> live, Connectivity known) {
    Map<PeerId, Set<PeerId>> worse = new HashMap<>();
    for (PeerId one : live) {
      int handicap = known.writable().contains(one) ? 0 : 1;
      Set<PeerId> others = new HashSet<>(live);
      others.remove(one);
      others.removeIf(it -> !known.isCut(one, it) && known.grade(one, it) + handicap <= limit);
      worse.put(one, others);
    }
    return worse;
  }

  private static Side around(
      Set<PeerId> core, boolean isGood, Set<PeerId> live, Connectivity known) {
    Set<PeerId> unsteady = new HashSet<>();
    Set<PeerId> candidates = new HashSet<>();
    for (PeerId peer : live) {
      List<Integer> grades =
          core.stream().map(it -> known.grade(peer, it)).filter(it -> it > 0).toList();
      if (isGood && Quorum.isMajority(grades.size(), core.size()) && grades.contains(WORST_GRADE)) {
        unsteady.add(peer);
      }
      boolean staysOut = unsteady.contains(peer) && !known.writable().contains(peer);
      if (!staysOut && core.stream().noneMatch(it -> known.isCut(peer, it))) {
        candidates.add(peer);
      }
    }
    candidates.removeAll(core);
    Set<PeerId> peers = new HashSet<>(core);
    peers.addAll(Clique.largest(candidates, known.unheard(), known.writable()));
    return new Side(peers, core, unsteady);
  }
}
