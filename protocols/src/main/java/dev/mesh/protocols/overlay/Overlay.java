package dev.mesh.protocols.overlay;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.overlay.ActiveView.Neighbour;
import dev.mesh.protocols.overlay.OverlayMessage.Link;
import dev.mesh.protocols.overlay.OverlayMessage.Rest;
import dev.mesh.protocols.overlay.OverlayMessage.Shuffle;
import dev.mesh.protocols.overlay.OverlayMessage.Sighting;
import dev.mesh.protocols.overlay.OverlayMessage.Unlink;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Chooses the few neighbours of a peer so that the whole mesh stays connected, whatever its size.
 * Gossip travels along these links. The overlay combines two protocols:
 *
 * <ul>
 *   <li>Two neighbours are the peer's successor and predecessor on a ring of hashed ids, found as
 *       in T-Man (Jelasity and Babaoglu 2005). The ring gives two disjoint paths between any two
 *       peers.
 *   <li>The others are random, as in HyParView (Leitao et al. 2007). They make paths short and keep
 *       the mesh connected when many peers fail together. Some of them are in other zones.
 * </ul>
 *
 * <p>Neighbours are mutual: each side sends a {@link Link} in each round. This message also shows
 * that the sender is alive, and repairs links that became one-sided when a message was lost. While
 * nothing changes, a peer rests: it sends seldom, and leaves crashes to the failure detector.
 *
 * <p>Where to find the rules:
 *
 * <ul>
 *   <li>which candidates to ask: {@link NeighbourSearch}
 *   <li>whether to accept a peer, and which neighbour makes room for it: {@link Admission}
 *   <li>which candidates to remember: {@link PassiveView}
 *   <li>when to rest, and what to send at rest: {@link Pace}
 * </ul>
 *
 * <p>Used by one thread at a time. Its memory and the messages of a round are bounded.
 */
public final class Overlay {
  /**
   * A peer that declined is not asked again for at least this many rounds, and at most twice as
   * many.
   */
  private static final int BACKOFF_ROUNDS = 3;

  /** The inputs of the overlay. */
  public sealed interface Input {
    /** A round begins. Rounds have the same length at all peers. */
    record Round() implements Input {}

    record Received(OverlayMessage message) implements Input {}

    /** These peers may exist: they are seeds, or discovery has found them. */
    record PeersKnown(Collection<Candidate> peers) implements Input {}

    /**
     * Wakes this peer, and looks for missing neighbours at once. The caller gives this input
     * whenever a peer joins, stops, is suspected or recovers. The peers in {@code up} are known to
     * be running, even if they did not answer before.
     */
    record Search(Collection<Candidate> up) implements Input {}

    /** Says whether all peers can read {@link Rest}. Until they can, this peer stays awake. */
    record MayRest(boolean isAllowed) implements Input {}

    /** The peer has failed or left, in this incarnation. */
    record PeerGone(PeerId peer, long incarnation) implements Input {}

    /** The current set of peers with a bad reputation. They are avoided if there are others. */
    record Distrusted(Set<PeerId> peers) implements Input {
      public Distrusted {
        peers = Set.copyOf(peers);
      }
    }
  }

  /** The messages that the caller has to send, and events that are reported to the caller. */
  public sealed interface Effect {
    record Send(Candidate to, OverlayMessage message) implements Effect {}

    record Connected(PeerId neighbour) implements Effect {}

    record Disconnected(PeerId neighbour) implements Effect {}

    /** The message was ignored because no correct peer sends it. */
    record MessageRefused(PeerId from, String why) implements Effect {}
  }

  private final Candidate self;
  private final OverlaySettings settings;
  private final RandomSource random;
  private final ActiveView neighbours;
  private final PassiveView candidates;
  private final NeighbourSearch search;
  private final Admission admission;
  private final Pace pace;
  private final List<Effect> effects = new ArrayList<>();
  private Set<PeerId> distrusted = Set.of();
  private long shuffles;

  public Overlay(Candidate self, OverlaySettings settings, RandomSource random) {
    this.self = self;
    this.settings = settings;
    this.random = random;
    this.neighbours = new ActiveView(self);
    this.candidates = new PassiveView(self, settings, random);
    this.search = new NeighbourSearch(self, settings, neighbours, candidates);
    this.admission = new Admission(settings, neighbours, candidates, random);
    this.pace = new Pace(self.peer(), settings);
  }

  public List<Effect> handle(Input input) {
    effects.clear();
    switch (input) {
      case Input.Round _ -> onRound();
      case Input.Received it -> onMessage(it.message());
      case Input.PeersKnown it -> addCandidates(it.peers());
      case Input.Search it -> onSearch(List.copyOf(it.up()));
      case Input.MayRest it -> pace.allowRest(it.isAllowed());
      case Input.PeerGone it -> giveUp(it.peer(), it.incarnation());
      case Input.Distrusted it -> distrusted = it.peers();
    }
    return List.copyOf(effects);
  }

  /** Returns the neighbours, the oldest first. */
  public List<PeerId> neighbours() {
    return List.copyOf(neighbours.peers());
  }

  /** Returns the peers that may become neighbours. */
  public List<PeerId> candidates() {
    return List.copyOf(candidates.peers());
  }

  /**
   * Checks the invariants.
   *
   * @throws IllegalStateException if an invariant is broken
   */
  public void checkInvariants() {
    require(neighbours.size() <= settings.maxNeighbours(), "too many neighbours");
    require(candidates.size() <= settings.maxCandidates(), "too many candidates");
    require(search.size() <= search.maxSize(), "too many pending neighbours");
    require(!neighbours.contains(self.peer()), "the peer is its own neighbour");
    require(search.peers().stream().noneMatch(neighbours::contains), "a neighbour is pending");
    require(
        candidates.peers().stream().noneMatch(neighbours::contains), "a neighbour is a candidate");
  }

  private void require(boolean condition, String violation) {
    if (!condition) {
      throw new IllegalStateException("%s: %s".formatted(self.peer(), violation));
    }
  }

  private void onRound() {
    pace.startRound();
    candidates.startRound(pace.hasTurn());
    giveUpSilentPeers();
    sendLinks();
    if (pace.hasTurn()) {
      startShuffle();
    }
  }

  /**
   * Adds the peers even to a full view, or the halves of a healed partition would stay apart. Their
   * order is random, so that not all peers keep the same ones.
   */
  private void onSearch(List<Candidate> up) {
    pace.wake();
    for (Candidate peer : random.sample(up, up.size())) {
      candidates.markResponsive(peer.peer());
      if (!isKnown(peer.peer())) {
        candidates.add(peer, 0);
      }
    }
    sendLinks();
  }

  private void addCandidates(Collection<Candidate> peers) {
    peers.stream().filter(peer -> !isKnown(peer.peer())).forEach(candidates::addUnseen);
  }

  /**
   * Confirms the links to the neighbours, and asks candidates to become neighbours where more are
   * needed.
   */
  private void sendLinks() {
    search.startRound(distrusted, pace.hasTurn());
    Link link = new Link(self, neighbours.size());
    for (Neighbour it : neighbours.all()) {
      if (pace.awaitsAnswerOf(it)) {
        send(it.candidate, link);
      } else if (pace.hasTurn() || pace.owesAnswerTo(it)) {
        send(it.candidate, new Rest(self, neighbours.size()));
      }
    }
    search.pending().forEach(it -> send(it.candidate, link));
  }

  private void giveUpSilentPeers() {
    for (Neighbour it : List.copyOf(neighbours.all())) {
      it.roundsSinceMessage++;
      it.roundsSinceLink++;
      it.silentRounds += pace.awaitsAnswerOf(it) ? 1 : 0;
      if (it.silentRounds > settings.silentRounds()) {
        giveUp(it.candidate.peer(), it.candidate.incarnation());
      }
    }
    for (PendingNeighbour it : List.copyOf(search.pending())) {
      it.rounds++;
      if (it.rounds > settings.answerRounds()) {
        giveUp(it.candidate.peer(), it.candidate.incarnation());
      }
    }
  }

  /** Drops a peer, unless it is known to have restarted since that incarnation. */
  private void giveUp(PeerId peer, long incarnation) {
    Neighbour neighbour = neighbours.get(peer);
    if (neighbour != null && neighbour.candidate.incarnation() > incarnation) {
      return;
    }
    search.remove(peer, incarnation);
    candidates.markUnresponsive(peer, incarnation);
    removeNeighbour(peer);
  }

  /** Removes a neighbour, and returns whether the peer was one. */
  private boolean removeNeighbour(PeerId peer) {
    boolean wasNeighbour = neighbours.remove(peer);
    if (wasNeighbour) {
      pace.wake();
      effects.add(new Effect.Disconnected(peer));
    }
    return wasNeighbour;
  }

  /**
   * Exchanges sightings (recently seen peers), alternately with a random peer and with a ring
   * neighbour. The random exchange mixes the candidates of all peers. The exchange with the
   * neighbour helps both peers to find their places on the ring.
   */
  private void startShuffle() {
    shuffles++;
    Optional<Candidate> far = candidates.sample(it -> true);
    List<Candidate> onRing =
        neighbours.all().stream()
            .filter(it -> neighbours.isNextTo(it.position))
            .map(it -> it.candidate)
            .toList();
    List<Candidate> partner =
        onRing.isEmpty() || (shuffles % 2 == 0 && far.isPresent())
            ? far.stream().toList()
            : random.sample(onRing, 1);
    partner.forEach(to -> send(to, new Shuffle(self, true, sightingsFor(to))));
  }

  private void onMessage(OverlayMessage message) {
    Candidate from = message.from();
    Optional<String> fault = message.fault();
    fault.ifPresent(why -> effects.add(new Effect.MessageRefused(from.peer(), why)));
    if (from.peer().equals(self.peer()) || fault.isPresent()) {
      return;
    }
    Neighbour neighbour = neighbours.get(from.peer());
    if (neighbour != null && neighbour.candidate.incarnation() > from.incarnation()) {
      return; // The sender has restarted since it sent this message.
    }
    candidates.markResponsive(from.peer());
    if (neighbour != null) {
      neighbour.candidate = from;
      neighbour.roundsSinceMessage = 0;
      neighbour.silentRounds = 0;
    } else {
      candidates.add(from, 0);
    }
    switch (message) {
      case Link it -> onLink(it, true);
      case Rest it -> onLink(it.asLink(), false);
      case Unlink it -> onUnlink(it);
      case Shuffle it -> onShuffle(it);
    }
  }

  private void onLink(Link link, boolean wantsAnswers) {
    Candidate from = link.from();
    Neighbour neighbour = neighbours.get(from.peer());
    if (neighbour != null) {
      neighbour.degree = link.degree();
      if (wantsAnswers) {
        neighbour.roundsSinceLink = 0;
      }
      return;
    }
    Optional<PendingNeighbour> pending = search.remove(from.peer());
    Admission.Decision decision = admission.decide(link, pending.map(it -> it.purpose), distrusted);
    decision.replaced().ifPresent(this::disconnect);
    if (!decision.isAccepted()) {
      decline(from);
      return;
    }
    candidates.remove(from.peer());
    neighbours.add(from, link.degree());
    pace.wake();
    effects.add(new Effect.Connected(from.peer()));
    if (pending.isEmpty()) {
      send(from, new Link(self, neighbours.size()));
    }
  }

  private void disconnect(Candidate neighbour) {
    removeNeighbour(neighbour.peer());
    candidates.add(neighbour, 0);
    decline(neighbour);
  }

  private void decline(Candidate peer) {
    candidates.backOff(peer.peer(), BACKOFF_ROUNDS);
    send(peer, new Unlink(self, sightingsFor(peer)));
  }

  private void onUnlink(Unlink unlink) {
    Candidate from = unlink.from();
    search.remove(from.peer());
    if (removeNeighbour(from.peer())) {
      candidates.add(from, 0);
    }
    addCandidates(unlink.instead());
    candidates.backOff(from.peer(), BACKOFF_ROUNDS + random.below(BACKOFF_ROUNDS + 1));
  }

  private void onShuffle(Shuffle shuffle) {
    if (shuffle.wantsAnswer()) {
      send(shuffle.from(), new Shuffle(self, false, sightingsFor(shuffle.from())));
    }
    addCandidates(shuffle.sightings());
  }

  private void addCandidates(List<Sighting> sightings) {
    sightings.stream()
        .limit(settings.sightingsPerMessage())
        .filter(it -> !isKnown(it.candidate().peer()))
        .forEach(it -> candidates.add(it.candidate(), it.age() + 1));
  }

  private boolean isKnown(PeerId peer) {
    return peer.equals(self.peer()) || neighbours.contains(peer);
  }

  private List<Sighting> sightingsFor(Candidate receiver) {
    List<Sighting> all = new ArrayList<>(candidates.sightings());
    all.addAll(neighbours.sightings());
    return Sightings.select(all, receiver.peer(), settings.sightingsPerMessage(), random);
  }

  private void send(Candidate to, OverlayMessage message) {
    effects.add(new Effect.Send(to, message));
  }
}
