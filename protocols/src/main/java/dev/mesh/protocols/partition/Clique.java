package dev.mesh.protocols.partition;

import dev.mesh.protocols.PeerId;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Finds the largest set of peers that all hear each other: a maximum clique. Among sets of equal
 * size, the one with more preferred peers wins, and then the one with the lower peer ids. So all
 * peers that know the same cut links find the same set.
 *
 * <p>The search is branch and bound. It takes the peer with the most cut links and tries two
 * branches: one branch excludes that peer, and the other excludes the peers at the other ends of
 * those links. A small mesh needs few steps. After {@value #MAX_STEPS} steps, the search returns
 * the best set so far.
 */
final class Clique {
  private static final int MAX_STEPS = 1000;

  /** For each peer, the other ends of its cut links. */
  private final Map<PeerId, Set<PeerId>> cutLinks = new TreeMap<>();

  private final Set<PeerId> preferred;
  private SortedSet<PeerId> best = new TreeSet<>();
  private int steps;

  private Clique(Map<PeerId, Set<PeerId>> unheard, Set<PeerId> preferred) {
    this.preferred = preferred;
    unheard.forEach((peer, others) -> others.forEach(other -> cut(peer, other)));
  }

  /**
   * Returns the largest clique among {@code peers}.
   *
   * @param unheard for each peer, the peers that it does not hear; a link counts as cut if either
   *     end reports it
   */
  static Set<PeerId> largest(
      Collection<PeerId> peers, Map<PeerId, Set<PeerId>> unheard, Set<PeerId> preferred) {
    Clique clique = new Clique(unheard, preferred);
    clique.search(new TreeSet<>(peers));
    return clique.best;
  }

  private void cut(PeerId one, PeerId other) {
    cutLinks.computeIfAbsent(one, any -> new HashSet<>()).add(other);
    cutLinks.computeIfAbsent(other, any -> new HashSet<>()).add(one);
  }

  private void search(SortedSet<PeerId> candidates) {
    if (candidates.size() < best.size() || steps++ > MAX_STEPS) {
      return;
    }
    Optional<PeerId> mostCut =
        candidates.stream()
            .filter(peer -> countCutLinks(peer, candidates) > 0)
            .max(
                Comparator.<PeerId>comparingLong(peer -> countCutLinks(peer, candidates))
                    .thenComparing(Comparator.naturalOrder()));
    if (mostCut.isPresent()) {
      PeerId peer = mostCut.get();
      search(without(candidates, Set.of(peer)));
      search(without(candidates, cutLinks.get(peer)));
    } else if (isBetterThanBest(candidates)) {
      best = candidates;
    }
  }

  private long countCutLinks(PeerId peer, Set<PeerId> candidates) {
    return cutLinks.getOrDefault(peer, Set.of()).stream().filter(candidates::contains).count();
  }

  private long countPreferred(Set<PeerId> peers) {
    return peers.stream().filter(preferred::contains).count();
  }

  private static SortedSet<PeerId> without(SortedSet<PeerId> peers, Set<PeerId> removed) {
    SortedSet<PeerId> rest = new TreeSet<>(peers);
    rest.removeAll(removed);
    return rest;
  }

  private boolean isBetterThanBest(SortedSet<PeerId> clique) {
    if (clique.size() != best.size()) {
      return clique.size() > best.size();
    } else if (countPreferred(clique) != countPreferred(best)) {
      return countPreferred(clique) > countPreferred(best);
    }
    Iterator<PeerId> others = best.iterator();
    return clique.stream()
        .map(peer -> peer.compareTo(others.next()))
        .filter(order -> order != 0)
        .findFirst()
        .filter(order -> order < 0)
        .isPresent();
  }
}
