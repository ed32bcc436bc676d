package dev.mesh.protocols.gossip;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.gossip.Gossip.Effect;
import dev.mesh.protocols.gossip.Gossip.Input;
import dev.mesh.protocols.simulation.EventQueue;
import dev.mesh.protocols.simulation.Network;
import dev.mesh.protocols.simulation.SeededRandom;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Simulates peers that gossip. In each round, all messages and their answers arrive at once. */
final class GossipNetwork {
  private static final long ROUND_MILLIS = 1000;

  private final EventQueue events = new EventQueue();
  private final Network<GossipMessage> network;
  private final Map<PeerId, Gossip> peers = new TreeMap<>();

  /** By how much the time of all peers is ahead of the true time. */
  private long aheadMillis;

  /** Creates peers that know only themselves and the first peer. */
  GossipNetwork(long seed, int count, GossipSettings settings) {
    SeededRandom random = new SeededRandom(seed);
    network = new Network<>(events, random, this::receive);
    loss(0);
    for (int i = 0; i < count; i++) {
      peers.put(id(i), new Gossip(id(i), 1, settings, random));
      publish(i, 0);
      peer(i).handle(new Input.PeerKnown(id(0)));
    }
  }

  static PeerId id(int index) {
    return new PeerId("p%03d".formatted(index));
  }

  /** Returns the facts of a peer. Both the load and the zone depend on {@code queued}. */
  static PeerFacts facts(int index, int queued) {
    return facts(index, queued, "zone-" + queued);
  }

  static PeerFacts facts(int index, int queued, String zone) {
    return new PeerFacts(
        id(index),
        new Version(0, 0),
        "host:" + (1000 + index),
        zone,
        Set.of("a", "b"),
        new Load(0, queued, 4, OptionalDouble.empty(), 0),
        List.of(),
        Map.of());
  }

  void publish(int index, int queued) {
    peer(index).handle(new Input.Publish(facts(index, queued)));
  }

  void write(int index, String key, String value) {
    write(index, key, Optional.of(Bytes.utf8(value)));
  }

  void delete(int index, String key) {
    write(index, key, Optional.empty());
  }

  /** Returns the entry that was written; empty if there was nothing to delete. */
  Optional<AppEntry> write(int index, String key, Optional<Bytes> value) {
    List<Effect> effects =
        peer(index).handle(new Input.Write(events.now() + aheadMillis, key, value));
    carryOut(id(index), effects);
    return effects.stream()
        .filter(Effect.EntryUpdated.class::isInstance)
        .map(effect -> ((Effect.EntryUpdated) effect).entry())
        .findFirst();
  }

  /** Returns the value that a peer has under a key. */
  Optional<String> read(int index, String key) {
    return peer(index).entries().get(key).flatMap(AppEntry::value).map(Bytes::asUtf8);
  }

  void setClocksAhead(long millis) {
    aheadMillis = millis;
  }

  void loss(int percent) {
    network.setFaults(percent, 0, 0);
  }

  /**
   * Cuts all links between the first {@code count} peers and the others, and tells both sides that
   * they cannot reach each other. A count of 0 repairs all links.
   */
  void cut(int count) {
    network.heal();
    PeerId border = id(count);
    for (PeerId from : peers.keySet()) {
      Set<PeerId> unreachable =
          peers.keySet().stream()
              .filter(to -> (from.compareTo(border) < 0) != (to.compareTo(border) < 0))
              .collect(Collectors.toSet());
      unreachable.forEach(to -> network.cut(from, to));
      peers.get(from).handle(new Input.Unreachable(unreachable));
    }
  }

  void round() {
    events.after(ROUND_MILLIS, this::gossip);
    events.run(events.now() + ROUND_MILLIS, () -> false);
  }

  private void gossip() {
    peers.forEach(
        (id, peer) -> carryOut(id, peer.handle(new Input.Round(events.now() + aheadMillis))));
  }

  void rounds(int count) {
    for (int i = 0; i < count; i++) {
      round();
    }
  }

  /**
   * Runs until all peers have the same data, and returns the number of rounds, at most {@code
   * limit}.
   */
  int roundsToAgree(int limit) {
    for (int rounds = 0; rounds < limit; rounds++) {
      if (agree()) {
        return rounds;
      }
      round();
    }
    return limit;
  }

  /** Returns whether all peers know each other and have the same data, judged by its hash. */
  boolean agree() {
    Gossip first = peer(0);
    return first.peers().size() == peers.size()
        && peers.values().stream()
            .allMatch(peer ->
                peer.peers().hash() == first.peers().hash()
                    && peer.entries().hash() == first.entries().hash());
  }

  Gossip peer(int index) {
    return peers.get(id(index));
  }

  private void receive(PeerId from, PeerId to, GossipMessage message) {
    carryOut(to, peers.get(to).handle(new Input.Received(events.now() + aheadMillis, message)));
  }

  private void carryOut(PeerId from, List<Effect> effects) {
    for (Effect effect : effects) {
      if (effect instanceof Effect.Send send) {
        network.send(from, send.to(), send.message());
      }
    }
  }
}
