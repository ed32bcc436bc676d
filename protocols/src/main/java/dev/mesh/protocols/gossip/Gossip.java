package dev.mesh.protocols.gossip;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.gossip.GossipMessage.Digest;
import dev.mesh.protocols.gossip.Rumours.Topic;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Spreads two kinds of items to all peers: facts about peers, and entries that applications publish
 * (Demers et al. 1987). It does so in two ways, in rounds of equal length:
 *
 * <ul>
 *   <li><b>Rumours</b> (§1.4) are fast. A peer tells what is new once to each of its neighbours in
 *       the overlay. It repeats each rumour to random peers, for a number of rounds that grows with
 *       log(peers) (SWIM, Das et al. 2002, §4.1).
 *   <li><b>Anti-entropy</b> (§1.3) is complete. A peer and a random partner compare their states by
 *       hash trees and exchange what differs, which delivers any updates that the rumours missed. A
 *       peer that has not heard anything new for a while compares less often.
 * </ul>
 *
 * <p>The newest version of an item wins at every peer, so two halves of a partition merge when it
 * heals. Traffic does not grow with the mesh: a round sends one message of rumours to each partner.
 *
 * <p>Where to find the rules:
 *
 * <ul>
 *   <li>what a peer publishes about itself, and how often: {@link OwnFacts}
 *   <li>entries of applications, concurrent writes and deletions: {@link AppEntries}
 *   <li>which peers to gossip with: {@link GossipPartners}
 *   <li>which rumours to send, and how often: {@link Rumours}
 *   <li>the comparison of two states: {@link AntiEntropy}
 *   <li>which messages are refused: {@link GossipValidation}
 * </ul>
 *
 * <p>Used by one thread at a time. The states that {@link #peers} and {@link #entries} return are
 * immutable. Times are milliseconds of mesh time, which may go back.
 */
public final class Gossip {
  /** The inputs of gossip. */
  public sealed interface Input {
    /** A round begins. */
    record Round(long nowMillis) implements Input {}

    /** This peer's current facts. Their version is ignored; {@link Gossip} assigns it. */
    record Publish(PeerFacts facts) implements Input {}

    /** The application writes an entry, or deletes it if {@code value} is empty. */
    record Write(long nowMillis, String key, Optional<Bytes> value) implements Input {}

    /** The peer exists. Its facts need not be known yet. */
    record PeerKnown(PeerId peer) implements Input {}

    /**
     * The current set of registered peers. Unregistered peers still get answers, but they are not
     * chosen as partners, and they do not delay the clean-up of deleted entries. While the set is
     * empty, every known peer counts as registered.
     */
    record Registered(Set<PeerId> peers) implements Input {
      public Registered {
        peers = Set.copyOf(peers);
      }
    }

    /**
     * The current set of failed peers. This peer contacts only one of them in a round, to notice
     * when a partition has healed.
     */
    record Unreachable(Set<PeerId> peers) implements Input {
      public Unreachable {
        peers = Set.copyOf(peers);
      }
    }

    /** This peer's current neighbours in the overlay. */
    record Neighbours(List<PeerId> peers) implements Input {
      public Neighbours {
        peers = List.copyOf(peers);
      }
    }

    /** The current set of peers with a bad reputation. They are chosen less often as partners. */
    record Distrusted(Set<PeerId> peers) implements Input {
      public Distrusted {
        peers = Set.copyOf(peers);
      }
    }

    record Received(long nowMillis, GossipMessage message) implements Input {}
  }

  /** The actions that the caller has to carry out, and news for the application. */
  public sealed interface Effect {
    record Send(PeerId to, GossipMessage message) implements Effect {}

    /** Another peer's facts have changed. */
    record FactsUpdated(PeerFacts facts) implements Effect {}

    /** An application's entry was written or deleted, here or elsewhere. */
    record EntryUpdated(AppEntry entry) implements Effect {}

    /** {@link Input.Write} was refused. */
    record WriteRefused(String why) implements Effect {}

    /** The message, or a part of it, was ignored because no correct peer sends it. */
    record MessageRefused(PeerId from, String why) implements Effect {}
  }

  /** After this many rounds without news, a peer starts comparisons less often. */
  private static final int QUIET_AFTER_ROUNDS = 60;

  private static final int QUIET_FACTOR = 8;

  private final PeerId self;
  private final GossipSettings settings;
  private final RandomSource random;
  private final GossipPartners partners;
  private final GossipState state;
  private final AntiEntropy antiEntropy;
  private final OwnFacts ownFacts;
  private final Rumours rumours = new Rumours();
  private final List<Effect> effects = new ArrayList<>();

  private long round;

  /**
   * The last round in which this peer noticed a change of the facts, the entries or the set of
   * failed peers.
   */
  private long newsRound;

  /** The facts and entries of the last round, to notice changes. */
  private HashTree<PeerFacts> latestFacts = HashTree.empty();

  private HashTree<AppEntry> latestEntries = HashTree.empty();
  private long nowMillis;

  /** When all registered peers became reachable; empty while some are not. */
  private Optional<Long> allReachableSince = Optional.empty();

  public Gossip(PeerId self, long incarnation, GossipSettings settings, RandomSource random) {
    this(self, incarnation, settings, random, HashTree.empty(), HashTree.empty());
  }

  /**
   * Creates an instance that starts with a given state, for example the state of the instance that
   * it replaces.
   *
   * @param facts from {@link #peers}
   * @param entries from {@link #entries}
   */
  public Gossip(
      PeerId self,
      long incarnation,
      GossipSettings settings,
      RandomSource random,
      HashTree<PeerFacts> facts,
      HashTree<AppEntry> entries) {
    this.self = self;
    this.settings = settings;
    this.random = random;
    this.partners = new GossipPartners(self);
    this.state = new GossipState(facts, new AppEntries(self, settings.entries(), entries));
    this.antiEntropy = new AntiEntropy(self, state, settings.maxMessageBytes());
    this.ownFacts = new OwnFacts(incarnation);
    facts.get(self.value()).ifPresent(latest -> ownFacts.catchUpWith(latest.version()));
  }

  public List<Effect> handle(Input input) {
    effects.clear();
    switch (input) {
      case Input.Round it -> onRound(it.nowMillis());
      case Input.Publish it -> {
        ownFacts.update(it.facts());
        publishIfDue();
      }
      case Input.Write it -> onWrite(it);
      case Input.PeerKnown it -> partners.add(it.peer(), state.facts(), settings.maxPeers());
      case Input.Registered it -> partners.updateRegistered(it.peers());
      case Input.Unreachable it -> {
        if (partners.updateUnreachable(it.peers())) {
          newsRound = round; // peers that were unreachable may have missed updates
        }
      }
      case Input.Neighbours it -> partners.updateNeighbours(it.peers());
      case Input.Distrusted it -> partners.updateDistrusted(it.peers());
      case Input.Received it -> {
        nowMillis = it.nowMillis();
        onMessage(it.message());
      }
    }
    return List.copyOf(effects);
  }

  /**
   * Returns the facts of all known peers. This peer is included once it has published its own
   * facts.
   */
  public HashTree<PeerFacts> peers() {
    return state.facts();
  }

  /** Returns the facts of all known peers in the order of their ids, in O(n log n). */
  public List<PeerFacts> facts() {
    return sorted(state.facts());
  }

  /** Returns the facts in the order of the peers' ids. */
  public static List<PeerFacts> sorted(HashTree<PeerFacts> facts) {
    List<PeerFacts> sorted = new ArrayList<>(facts.size());
    facts.forEach(sorted::add);
    sorted.sort(Comparator.comparing(PeerFacts::peer));
    return sorted;
  }

  /** Returns how many peers are known besides this one. */
  public int otherPeerCount() {
    return partners.size(state.facts());
  }

  /** Returns up to {@code count} random peers that can be reached, from all zones alike. */
  public List<PeerId> samplePeers(int count) {
    return partners.sample(state.facts(), count, random);
  }

  /** Returns whether this peer has the lowest id of all peers that can be reached, in O(n). */
  public boolean hasLowestId() {
    return partners.isLowest(state.facts());
  }

  /** Returns what applications have published, including the tombstones of deleted entries. */
  public HashTree<AppEntry> entries() {
    return state.entries().tree();
  }

  private void onRound(long time) {
    round++;
    nowMillis = time;
    allReachableSince =
        partners.areAllReachable()
            ? Optional.of(Math.min(nowMillis, allReachableSince.orElse(nowMillis)))
            : Optional.empty();
    state.entries().collectGarbage(nowMillis, allReachableSince);
    publishIfDue();
    List<PeerId> receivers = partners.choose(state.facts(), settings.fanout(), random);
    if (round % roundsBetweenComparisons() == 0) {
      receivers.stream().limit(1).forEach(this::startComparison);
    }
    List<PeerId> unreachable = partners.sampleUnreachable(random);
    unreachable.forEach(this::startComparison);
    receivers.addAll(unreachable);
    sendRumours(receivers);
  }

  private int roundsBetweenComparisons() {
    if (latestFacts != state.facts() || latestEntries != entries()) {
      latestFacts = state.facts();
      latestEntries = entries();
      newsRound = round;
    }
    boolean isQuiet = round - newsRound > QUIET_AFTER_ROUNDS;
    return settings.antiEntropyRounds() * (isQuiet ? QUIET_FACTOR : 1);
  }

  private void startComparison(PeerId other) {
    send(other, antiEntropy.summary());
  }

  private void sendRumours(List<PeerId> receivers) {
    rumours
        .next(state::newest, settings.maxMessageBytes(), receivers, partners::isNeighbour)
        .forEach((to, items) -> sendUpdates(to, items, true));
  }

  private void publishIfDue() {
    ownFacts
        .nextToPublish(state.facts().get(self.value()), round, otherPeerCount())
        .ifPresent(next -> {
          state.put(next);
          startRumour(GossipTree.PEERS, self.value());
        });
  }

  private void onWrite(Input.Write write) {
    nowMillis = write.nowMillis();
    AppEntries entries = state.entries();
    Optional<String> refusal = entries.refusal(write.key(), write.value());
    if (refusal.isPresent()) {
      effects.add(new Effect.WriteRefused(refusal.get()));
    } else if (write.value().isPresent() || entries.tree().get(write.key()).isPresent()) {
      merge(entries.newVersion(write.key(), write.value(), nowMillis), self, true);
    }
  }

  private void onMessage(GossipMessage message) {
    PeerId from = message.from();
    Optional<String> fault = GossipValidation.fault(message);
    fault.ifPresent(why -> effects.add(new Effect.MessageRefused(from, why)));
    if (from.equals(self) || fault.isPresent()) {
      return;
    }
    partners.add(from, state.facts(), settings.maxPeers());
    if (message instanceof GossipMessage.Updates it) {
      onUpdates(it);
      return;
    }
    antiEntropy.answer(message).forEach(answer -> send(from, answer));
    if (message instanceof GossipMessage.Buckets it && it.tree() == GossipTree.PEERS) {
      it.buckets().stream()
          .flatMap(bucket -> bucket.held().stream())
          .filter(digest -> digest.name().equals(self.value()))
          .map(Digest::stamp)
          .forEach(stamp -> catchUpWith(stamp.version()));
    }
  }

  /**
   * Merges all correct items and ignores the others. The sender of faulty items is reported once
   * per message.
   */
  private void onUpdates(GossipMessage.Updates updates) {
    PeerId from = updates.from();
    Optional<String> firstFault = Optional.empty();
    for (PeerFacts facts : updates.facts()) {
      Optional<String> fault = GossipValidation.fault(facts);
      if (fault.isEmpty()) {
        merge(facts, updates.rumour());
      }
      firstFault = firstFault.or(() -> fault);
    }
    EntryLimits limits = settings.entries();
    for (AppEntry entry : updates.entries()) {
      Optional<String> fault = GossipValidation.fault(entry, from, limits, nowMillis);
      if (fault.isEmpty() && !GossipValidation.isFromFuture(entry, limits, nowMillis)) {
        merge(entry, from, updates.rumour());
      }
      firstFault = firstFault.or(() -> fault);
    }
    firstFault.ifPresent(why -> effects.add(new Effect.MessageRefused(from, why)));
  }

  /** Makes sure that the next version of this peer's facts is newer than {@code heldByOthers}. */
  private void catchUpWith(Version heldByOthers) {
    if (ownFacts.catchUpWith(heldByOthers)) {
      publishIfDue();
    }
  }

  private void merge(PeerFacts facts, boolean isRumour) {
    PeerId peer = facts.peer();
    if (peer.equals(self)) {
      catchUpWith(facts.version());
      return;
    }
    Optional<PeerFacts> held = state.facts().get(peer.value());
    if (held.isEmpty() && state.facts().size() >= settings.maxPeers()) {
      partners.findUnregistered(state.facts()).ifPresent(state::removeFacts);
    }
    boolean hasRoom = held.isPresent() || state.facts().size() < settings.maxPeers();
    if (hasRoom && (held.isEmpty() || facts.version().isNewerThan(held.get().version()))) {
      state.put(facts);
      partners.onFactsReceived(peer);
      if (isRumour) {
        startRumour(GossipTree.PEERS, peer.value());
      }
      effects.add(new Effect.FactsUpdated(facts));
    }
  }

  private void merge(AppEntry entry, PeerId from, boolean isRumour) {
    if (state.entries().merge(entry, nowMillis)) {
      effects.add(new Effect.EntryUpdated(entry));
      if (isRumour) {
        startRumour(GossipTree.ENTRIES, entry.key());
      }
    } else {
      state
          .entries()
          .newerGrave(entry)
          .ifPresent(grave -> sendUpdates(from, List.of(grave), false));
    }
  }

  private void startRumour(GossipTree tree, String name) {
    int others = Math.max(1, otherPeerCount());
    int log = Integer.SIZE - Integer.numberOfLeadingZeros(others); // log2(others + 1), rounded up
    rumours.start(new Topic(tree, name), settings.rumourFactor() * log);
  }

  private void sendUpdates(PeerId to, List<GossipItem> items, boolean isRumour) {
    antiEntropy.updates(items, isRumour).forEach(message -> send(to, message));
  }

  private void send(PeerId to, GossipMessage message) {
    effects.add(new Effect.Send(to, message));
  }
}
