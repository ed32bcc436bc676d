package dev.mesh.protocols.gossip;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Chooses the peers to gossip with. All registered peers are partners, whether their facts are
 * known or not. Unreachable peers are tried one at a time.
 *
 * <p>The partners of a round are one random peer and, in turn, the neighbours in the overlay. The
 * neighbours carry news to all zones. The random peer bridges what the overlay does not connect, as
 * after a long partition. It is mostly in this peer's zone, where traffic is cheap.
 */
final class GossipPartners {
  /** A distrusted peer is skipped with the probability {@code SKIPPED / SKIPPED_OF}. */
  private static final int SKIPPED = 3;

  private static final int SKIPPED_OF = 4;

  /**
   * The most draws for a random partner in this peer's zone. The last draw counts wherever it lies,
   * so every peer can be chosen: with three equal zones, one partner in five is in another zone.
   */
  private static final int DRAWS_FOR_OWN_ZONE = 4;

  private final PeerId self;

  /** The neighbours, beginning with the one whose turn is next. */
  private final Deque<PeerId> neighbours = new ArrayDeque<>();

  /** The known peers whose facts have not arrived yet. */
  private final Set<PeerId> withoutFacts = new TreeSet<>();

  private final Set<PeerId> unreachable = new TreeSet<>();

  private Set<PeerId> distrusted = Set.of();

  /** The registered peers; while the set is empty, all known peers count as registered. */
  private Set<PeerId> registered = Set.of();

  GossipPartners(PeerId self) {
    this.self = self;
  }

  /** Adds a peer, unless {@code maxPeers} are known already. */
  void add(PeerId peer, HashTree<PeerFacts> facts, int maxPeers) {
    boolean isNew = !peer.equals(self) && facts.get(peer.value()).isEmpty();
    if (isNew && withoutFacts.size() + facts.size() < maxPeers) {
      withoutFacts.add(peer);
    }
  }

  void onFactsReceived(PeerId peer) {
    withoutFacts.remove(peer);
  }

  /** Replaces the set of unreachable peers, and returns whether the set has changed. */
  boolean updateUnreachable(Set<PeerId> peers) {
    if (unreachable.equals(peers)) {
      return false;
    }
    unreachable.clear();
    unreachable.addAll(peers);
    return true;
  }

  void updateNeighbours(List<PeerId> peers) {
    neighbours.retainAll(peers);
    peers.stream().filter(peer -> !isNeighbour(peer)).forEach(neighbours::add);
  }

  boolean isNeighbour(PeerId peer) {
    return neighbours.contains(peer);
  }

  void updateDistrusted(Set<PeerId> peers) {
    distrusted = peers;
  }

  void updateRegistered(Set<PeerId> peers) {
    registered = peers;
  }

  /** Returns a peer that is no longer registered, so that its facts can be forgotten. */
  Optional<PeerId> findUnregistered(HashTree<PeerFacts> facts) {
    List<PeerId> found = new ArrayList<>();
    facts.forEach(other -> {
      if (found.isEmpty() && !other.peer().equals(self) && !isRegistered(other.peer())) {
        found.add(other.peer());
      }
    });
    return found.stream().findFirst();
  }

  private boolean isRegistered(PeerId peer) {
    return registered.isEmpty() || registered.contains(peer);
  }

  boolean areAllReachable() {
    return unreachable.stream().noneMatch(this::isRegistered);
  }

  /**
   * Returns the number of registered peers other than this peer, whether they are reachable or not.
   */
  int size(HashTree<PeerFacts> facts) {
    if (!registered.isEmpty()) {
      return registered.contains(self) ? registered.size() - 1 : registered.size();
    }
    int known = facts.size() + withoutFacts.size();
    return facts.get(self.value()).isPresent() ? known - 1 : known;
  }

  /**
   * Returns up to {@code count} reachable partners for a round. The first is random, and so are
   * those for which no neighbour is left.
   */
  List<PeerId> choose(HashTree<PeerFacts> facts, int count, RandomSource random) {
    List<PeerId> chosen = new ArrayList<>(count);
    drawNearby(facts, chosen, random).ifPresent(chosen::add);
    for (int left = neighbours.size(); left > 0 && chosen.size() < count; left--) {
      PeerId next = neighbours.remove();
      neighbours.add(next);
      if (isReachable(next) && !chosen.contains(next) && !isSkipped(next, random)) {
        chosen.add(next);
      }
    }
    for (int left = count - chosen.size(); left > 0; left--) {
      drawNearby(facts, chosen, random).ifPresent(chosen::add);
    }
    return chosen;
  }

  /** Draws a reachable peer that is not {@code taken}, preferably in this peer's zone. */
  private Optional<PeerId> drawNearby(
      HashTree<PeerFacts> facts, List<PeerId> taken, RandomSource random) {
    Optional<String> ownZone = facts.get(self.value()).map(PeerFacts::zone);
    for (int draw = 1; ; draw++) {
      Optional<PeerId> drawn =
          sample(facts, taken.size() + 1, random).stream()
              .filter(peer -> !taken.contains(peer))
              .findFirst();
      // A peer whose zone is not known yet counts as near, so that newcomers are not avoided.
      Optional<String> zone = drawn.flatMap(peer -> facts.get(peer.value())).map(PeerFacts::zone);
      if (zone.isEmpty() || zone.equals(ownZone) || draw == DRAWS_FOR_OWN_ZONE) {
        return drawn;
      }
    }
  }

  private boolean isSkipped(PeerId peer, RandomSource random) {
    return distrusted.contains(peer) && random.below(SKIPPED_OF) < SKIPPED;
  }

  /**
   * Returns up to {@code count} random reachable peers. A distrusted peer is skipped three times
   * out of four if there are enough others. It is never left out completely, because its bad
   * reputation may be undeserved.
   */
  List<PeerId> sample(HashTree<PeerFacts> facts, int count, RandomSource random) {
    List<PeerId> others = List.copyOf(withoutFacts);
    int all = facts.size() + others.size();
    List<PeerId> chosen = new ArrayList<>(count);
    List<PeerId> skipped = new ArrayList<>();
    // A Fisher-Yates shuffle of all indexes that stops when enough peers are chosen.
    Map<Integer, Integer> swapped = new HashMap<>();
    for (int i = 0; i < all && chosen.size() < count; i++) {
      int j = i + random.below(all - i);
      int index = swapped.getOrDefault(j, j);
      swapped.put(j, swapped.getOrDefault(i, i));
      PeerId peer =
          index < facts.size() ? facts.at(index).peer() : others.get(index - facts.size());
      if (!peer.equals(self) && isReachable(peer)) {
        (isSkipped(peer, random) ? skipped : chosen).add(peer);
      }
    }
    skipped.stream().limit(count - chosen.size()).forEach(chosen::add);
    return chosen;
  }

  /** Returns whether this peer has the lowest id of all reachable peers whose facts are known. */
  boolean isLowest(HashTree<PeerFacts> facts) {
    boolean[] isLowest = {true};
    facts.forEach(
        other -> isLowest[0] &= other.peer().compareTo(self) >= 0 || !isReachable(other.peer()));
    return isLowest[0];
  }

  private boolean isReachable(PeerId peer) {
    return !unreachable.contains(peer) && isRegistered(peer);
  }

  /**
   * Returns one random unreachable peer, if there is any. Contacting that peer shows whether a
   * partition has healed.
   */
  List<PeerId> sampleUnreachable(RandomSource random) {
    return random.sample(unreachable.stream().filter(this::isRegistered).toList(), 1);
  }
}
