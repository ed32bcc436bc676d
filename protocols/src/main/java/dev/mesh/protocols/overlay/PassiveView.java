package dev.mesh.protocols.overlay;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.overlay.OverlayMessage.Sighting;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;

/**
 * The peers that may become neighbours: HyParView's passive view (Leitao et al. 2007, §4.2). Each
 * has an age as in Cyclon (Voulgaris et al. 2005), so that dead peers are forgotten. When the view
 * is full, a random candidate is dropped, but never one of the {@value #NEAREST} nearest on each
 * side of the ring.
 *
 * <p>A peer that did not answer is removed and marked as unresponsive. The view ignores other
 * peers' sightings of such a peer, because the sightings may be old. The peer can become a
 * candidate again when it sends a message, when it restarts, or after {@link
 * OverlaySettings#maxAge} rounds.
 */
final class PassiveView {
  static final int NEAREST = 4;

  /** A candidate and when it was seen. */
  static final class Entry {
    Candidate candidate;
    final long position;
    long lastSeenRound;

    /** The candidate is not asked to become a neighbour before this round. */
    long backoffUntilRound;

    private Entry(Candidate candidate, long lastSeenRound) {
      this.candidate = candidate;
      this.position = RingPosition.of(candidate.peer());
      this.lastSeenRound = lastSeenRound;
    }
  }

  private record Unresponsive(long incarnation, long untilRound) {}

  private final Candidate self;
  private final long position;
  private final OverlaySettings settings;
  private final RandomSource random;
  private final Map<PeerId, Entry> entries = new LinkedHashMap<>();
  private final Map<PeerId, Unresponsive> unresponsive = new LinkedHashMap<>();
  private long round;

  PassiveView(Candidate self, OverlaySettings settings, RandomSource random) {
    this.self = self;
    this.position = RingPosition.of(self.peer());
    this.settings = settings;
    this.random = random;
  }

  /**
   * Begins the next round, and forgets the candidates that no peer has seen for too long.
   * Candidates age only in this peer's turns, because only shuffles refresh them.
   */
  void startRound(boolean isTurn) {
    round++;
    if (!isTurn) {
      entries.values().forEach(entry -> entry.lastSeenRound++);
    }
    entries.values().removeIf(entry -> round - entry.lastSeenRound > settings.maxAge());
    unresponsive.values().removeIf(it -> it.untilRound() < round);
  }

  /** Adds or updates a candidate that some peer saw {@code age} rounds ago. */
  void add(Candidate candidate, int age) {
    if (candidate.peer().equals(self.peer())
        || age > settings.maxAge()
        || isUnresponsive(candidate)) {
      return;
    }
    Entry known = entries.get(candidate.peer());
    long seenRound = round - Math.max(age, 0);
    if (known == null) {
      entries.put(candidate.peer(), new Entry(candidate, seenRound));
      if (entries.size() > settings.maxCandidates()) {
        evict();
      }
    } else if (candidate.incarnation() >= known.candidate.incarnation()) {
      known.candidate = candidate;
      known.lastSeenRound = Math.max(known.lastSeenRound, seenRound);
    }
  }

  /**
   * Adds a peer that nobody has seen yet, if there is room. The peer is soon forgotten if it stays
   * silent.
   */
  void addUnseen(Candidate candidate) {
    if (entries.size() < settings.maxCandidates() && !entries.containsKey(candidate.peer())) {
      add(candidate, settings.maxAge() - settings.silentRounds());
    }
  }

  /** Notes that the peer has sent a message. */
  void markResponsive(PeerId peer) {
    unresponsive.remove(peer);
  }

  /** Notes that the peer does not answer, or has failed, in this incarnation. */
  void markUnresponsive(PeerId peer, long incarnation) {
    Entry known = entries.get(peer);
    if (known != null && known.candidate.incarnation() <= incarnation) {
      entries.remove(peer);
    }
    if (unresponsive.size() >= settings.maxCandidates() && !unresponsive.containsKey(peer)) {
      unresponsive.remove(unresponsive.keySet().iterator().next());
    }
    unresponsive.put(peer, new Unresponsive(incarnation, round + settings.maxAge()));
  }

  private boolean isUnresponsive(Candidate candidate) {
    Unresponsive found = unresponsive.get(candidate.peer());
    return found != null && candidate.incarnation() <= found.incarnation();
  }

  void remove(PeerId peer) {
    entries.remove(peer);
  }

  /**
   * Keeps the peer from being asked to become a neighbour during the next {@code rounds} rounds.
   */
  void backOff(PeerId peer, int rounds) {
    Entry entry = entries.get(peer);
    if (entry != null) {
      entry.backoffUntilRound = round + rounds;
    }
  }

  /**
   * Returns the candidate with the least {@code distance} among those that are {@code wanted} and
   * can be asked.
   */
  Optional<Candidate> nearest(LongUnaryOperator distance, Predicate<Entry> wanted) {
    Entry nearest = null;
    for (Entry entry : entries.values()) {
      boolean isNearer =
          nearest == null
              || RingPosition.isLess(
                  distance.applyAsLong(entry.position), distance.applyAsLong(nearest.position));
      if (isNearer && canBeAsked(entry) && wanted.test(entry)) {
        nearest = entry;
      }
    }
    return Optional.ofNullable(nearest).map(entry -> entry.candidate);
  }

  /**
   * Returns a random candidate that is {@code wanted} and can be asked. Candidates near this peer
   * on the ring are returned only if there are no others, because they would make paths long.
   */
  Optional<Candidate> sample(Predicate<Candidate> wanted) {
    List<Entry> far = new ArrayList<>();
    List<Entry> near = new ArrayList<>();
    for (Entry entry : entries.values()) {
      if (canBeAsked(entry) && wanted.test(entry.candidate)) {
        (isNearest(entry) ? near : far).add(entry);
      }
    }
    List<Entry> pool = far.isEmpty() ? near : far;
    return pool.isEmpty()
        ? Optional.empty()
        : Optional.of(pool.get(random.below(pool.size())).candidate);
  }

  /** Returns all candidates with their ages. */
  List<Sighting> sightings() {
    List<Sighting> all = new ArrayList<>(entries.size());
    entries
        .values()
        .forEach(it -> all.add(new Sighting(it.candidate, (int) (round - it.lastSeenRound))));
    return all;
  }

  Collection<PeerId> peers() {
    return entries.keySet();
  }

  int size() {
    return entries.size();
  }

  private boolean canBeAsked(Entry entry) {
    return entry.backoffUntilRound <= round;
  }

  private void evict() {
    List<Entry> all = new ArrayList<>(entries.values());
    int index = random.below(all.size());
    while (isNearest(all.get(index))) { // ends, because a full view has more than 2 * NEAREST
      index = (index + 1) % all.size();
    }
    entries.remove(all.get(index).candidate.peer());
  }

  private boolean isNearest(Entry entry) {
    int ahead = 0;
    int behind = 0;
    for (Entry other : entries.values()) {
      if (RingPosition.isLess(
          RingPosition.ahead(position, other.position),
          RingPosition.ahead(position, entry.position))) {
        ahead++;
      } else if (other != entry) {
        behind++;
      }
    }
    return ahead < NEAREST || behind < NEAREST;
  }
}
