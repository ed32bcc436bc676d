package dev.mesh.protocols.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.simulation.SeededRandom;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CliqueTest {
  private static final Set<PeerId> FIVE = peers("a", "b", "c", "d", "e");

  private final Map<PeerId, Set<PeerId>> unheard = new HashMap<>();
  private Set<PeerId> preferred = Set.of();

  private static Set<PeerId> peers(String... names) {
    return Arrays.stream(names).map(PeerId::new).collect(Collectors.toSet());
  }

  private CliqueTest unheard(String by, String... others) {
    unheard.put(new PeerId(by), peers(others));
    return this;
  }

  private void assertLargest(String... expected) {
    assertEquals(peers(expected), Clique.largest(FIVE, unheard, preferred));
  }

  @Test
  void findsAllPeersWhileNoLinkIsCut() {
    assertLargest("a", "b", "c", "d", "e");
  }

  @Test
  void leavesOutThePeerThatNobodyHears() {
    unheard("a", "b").unheard("c", "b").unheard("d", "b").unheard("e", "b");
    assertLargest("a", "c", "d", "e");
  }

  @Test
  void leavesOutThePeerThatHearsNobody() {
    unheard("a", "b", "c", "d", "e");
    assertLargest("b", "c", "d", "e");
  }

  @Test
  void findsTheLargerSideOfAPartition() {
    unheard("a", "c", "d", "e").unheard("b", "c", "d", "e");
    assertLargest("c", "d", "e");
  }

  @Test
  void leavesOutTheHigherEndOfASingleCutLink() {
    unheard("a", "d");
    assertLargest("a", "b", "c", "e");
    unheard.clear();
    unheard("d", "a");
    assertLargest("a", "b", "c", "e");
  }

  @Test
  void leavesOutTheEndOfACutLinkThatIsNotPreferred() {
    preferred = peers("b", "c", "d", "e");
    unheard("a", "d");
    assertLargest("b", "c", "d", "e");
  }

  /** Peer "a" has the most cut links, but without "a" the largest clique has only three peers. */
  @Test
  void findsALargestSetThatIncludesThePeerWithTheMostCutLinks() {
    unheard("a", "b", "c", "d").unheard("b", "e").unheard("c", "f").unheard("d", "g");
    assertEquals(
        peers("a", "e", "f", "g"),
        Clique.largest(peers("a", "b", "c", "d", "e", "f", "g"), unheard, preferred));
  }

  @Test
  void findsNoSmallerSetThanAnExhaustiveSearch() {
    List<PeerId> all = IntStream.range(0, 7).mapToObj(i -> new PeerId("p" + i)).toList();
    for (int seed = 0; seed < 300; seed++) {
      SeededRandom draws = new SeededRandom(seed);
      unheard.clear();
      for (int cuts = draws.below(12); cuts > 0; cuts--) {
        unheard.computeIfAbsent(draws.pick(all), any -> new HashSet<>()).add(draws.pick(all));
      }
      unheard.forEach((peer, others) -> others.remove(peer));
      Set<PeerId> found = Clique.largest(all, unheard, preferred);
      assertTrue(hearEachOther(found));
      for (int some = 0; some < 1 << all.size(); some++) {
        int mask = some;
        Set<PeerId> set =
            IntStream.range(0, all.size())
                .filter(i -> (mask >> i & 1) == 1)
                .mapToObj(all::get)
                .collect(Collectors.toSet());
        assertTrue(set.size() <= found.size() || !hearEachOther(set), found + " and " + set);
      }
    }
  }

  private boolean hearEachOther(Set<PeerId> peers) {
    return peers.stream()
        .allMatch(peer -> unheard.getOrDefault(peer, Set.of()).stream().noneMatch(peers::contains));
  }
}
