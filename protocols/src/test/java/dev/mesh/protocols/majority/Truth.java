package dev.mesh.protocols.majority;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Quorum;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The real state of the peers and links, which no peer knows.
 *
 * @param alive the registered peers that are running, except for peers that are replacing their
 *     actor system
 * @param cut pairs of live peers whose link is cut, lossy or narrow, in one direction at least
 */
record Truth(Set<PeerId> registered, Set<PeerId> alive, Set<Set<PeerId>> cut) {

  /** Returns every majority of the registered peers whose members all hear each other well. */
  List<Set<PeerId>> majorities() {
    List<PeerId> all = List.copyOf(alive);
    List<Set<PeerId>> majorities = new ArrayList<>();
    for (int some = 1; some < 1 << all.size(); some++) {
      Set<PeerId> set = new TreeSet<>();
      for (int i = 0; i < all.size(); i++) {
        if ((some >> i & 1) == 1) {
          set.add(all.get(i));
        }
      }
      if (Quorum.isMajority(set.size(), registered.size()) && allHearEachOther(set)) {
        majorities.add(set);
      }
    }
    return majorities;
  }

  private boolean allHearEachOther(Collection<PeerId> peers) {
    return cut.stream().noneMatch(peers::containsAll);
  }

  /** Returns whether the peer runs and has sound links with all live peers. */
  boolean isHealthy(PeerId peer) {
    return alive.contains(peer) && cut.stream().noneMatch(pair -> pair.contains(peer));
  }

  static Set<PeerId> pair(PeerId one, PeerId other) {
    return Set.of(one, other);
  }
}
