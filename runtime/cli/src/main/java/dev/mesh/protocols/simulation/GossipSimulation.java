package dev.mesh.protocols.simulation;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.gossip.Gossip;
import dev.mesh.protocols.gossip.GossipMessage;
import dev.mesh.protocols.gossip.GossipSettings;
import dev.mesh.protocols.gossip.HashTree;
import dev.mesh.protocols.gossip.Load;
import dev.mesh.protocols.gossip.PeerFacts;
import dev.mesh.protocols.gossip.Version;
import dev.mesh.protocols.gossip.aggregation.Aggregate;
import dev.mesh.protocols.gossip.aggregation.Aggregation;
import dev.mesh.protocols.gossip.aggregation.AggregationMessage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;

/**
 * Simulates peers that know each other and gossip. All rounds start together, and answers arrive in
 * the same round. Messages are lost at random. The peers start with one shared, immutable state, so
 * that 10,000 of them need only a few hundred MiB. They lie in {@value #ZONES} zones, and have no
 * neighbours until they {@link #follow} an overlay.
 *
 * <p>Used by one thread at a time.
 */
public final class GossipSimulation {
  /** The number of zones, which get equally many peers. */
  public static final int ZONES = 3;

  private static final String VALUE = "value";
  private static final long ROUND_MILLIS = 2000;
  private static final int PORT = 7600;
  private static final int VALUES_BELOW = 1000;

  /**
   * The average traffic that a peer sends in a round.
   *
   * @param bytesBetweenZones the part of {@code bytes} that goes to other zones
   */
  public record Traffic(double messages, double bytes, double bytesBetweenZones) {}

  private record Sent(int to, Object message) {}

  private final double loss;
  private final RandomSource random;
  private final ToIntFunction<Object> bytesOf;
  private final List<Gossip> peers = new ArrayList<>();
  private final List<Aggregation> aggregations = new ArrayList<>();
  private final List<Double> values = new ArrayList<>();
  private final Map<PeerId, Integer> indexes = new HashMap<>();
  private final Queue<Sent> underWay = new ArrayDeque<>();
  private BiPredicate<Integer, Integer> canReach = (from, to) -> true;
  private long now;
  private long bytes;
  private long bytesBetweenZones;
  private long messages;
  private long learned;
  private int updates;

  /**
   * Creates a mesh.
   *
   * @param count the number of peers, at least 1
   * @param loss the share of messages that are lost, 0 to less than 1
   * @param bytesOf the size of a {@link GossipMessage} or {@link AggregationMessage} on the wire
   */
  public GossipSimulation(
      int count,
      double loss,
      GossipSettings settings,
      RandomSource random,
      ToIntFunction<Object> bytesOf) {
    if (count < 1 || !(loss >= 0 && loss < 1)) {
      throw new IllegalArgumentException(
          count + " peers with a loss of " + loss + ": give at least 1 peer and a loss below 1");
    }
    this.loss = loss;
    this.random = random;
    this.bytesOf = bytesOf;
    HashTree<PeerFacts> all = HashTree.empty();
    for (int i = 0; i < count; i++) {
      all = all.with(facts(i, 0, PORT));
    }
    for (int i = 0; i < count; i++) {
      indexes.put(id(i), i);
      peers.add(new Gossip(id(i), 1, settings, random, all, HashTree.empty()));
      aggregations.add(new Aggregation(id(i), random));
      values.add((double) random.below(VALUES_BELOW));
    }
  }

  /**
   * Gives the peers the neighbours that they now have in an overlay of the same size. From now on,
   * the crashes and cuts of that overlay also stop gossip.
   */
  public void follow(OverlaySimulation overlay) {
    canReach = overlay::canReach;
    for (int i = 0; i < peers.size(); i++) {
      List<PeerId> neighbours = overlay.neighboursOf(i).stream().map(GossipSimulation::id).toList();
      peers.get(i).handle(new Gossip.Input.Neighbours(neighbours));
    }
  }

  /** Gives the peer with this index a bad reputation at all others. */
  public void distrust(int index) {
    for (int i = 0; i < peers.size(); i++) {
      Set<PeerId> bad = i == index ? Set.of() : Set.of(id(index));
      peers.get(i).handle(new Gossip.Input.Distrusted(bad));
    }
  }

  public int size() {
    return peers.size();
  }

  /** Measures the traffic of rounds without updates. */
  public Traffic measureIdle(int rounds) {
    resetTraffic();
    for (int i = 0; i < rounds; i++) {
      gossipRound();
    }
    return traffic(rounds);
  }

  private void resetTraffic() {
    bytes = 0;
    bytesBetweenZones = 0;
    messages = 0;
  }

  private Traffic traffic(int rounds) {
    double peerRounds = (double) Math.max(1, rounds) * peers.size();
    return new Traffic(messages / peerRounds, bytes / peerRounds, bytesBetweenZones / peerRounds);
  }

  /**
   * How an update spread through the mesh.
   *
   * @param holders the number of peers that had the update after each round
   * @param rounds the number of rounds until all peers had the update; empty if the round limit was
   *     reached first
   * @param traffic the traffic until then, including remaining rumours of earlier updates
   */
  public record Spread(List<Integer> holders, OptionalInt rounds, Traffic traffic) {
    public Spread {
      holders = List.copyOf(holders);
    }
  }

  /** Measures how an update of a random peer spreads. */
  public Spread measureSpread(int limit) {
    return measureSpreadFrom(random.below(peers.size()), limit);
  }

  /** Measures how an update of the peer with this index spreads to the peers that it can reach. */
  public Spread measureSpreadFrom(int origin, int limit) {
    updates++;
    Gossip.Input news = new Gossip.Input.Publish(facts(origin, 1, PORT + updates));
    carryOut(origin, peers.get(origin).handle(news));
    resetTraffic();
    learned = 1;
    List<Integer> holders = new ArrayList<>();
    long reachable = IntStream.range(0, size()).filter(to -> canReach.test(origin, to)).count();
    while (learned < reachable && holders.size() < limit) {
      gossipRound();
      holders.add((int) learned);
    }
    boolean all = learned == reachable;
    return new Spread(
        holders,
        all ? OptionalInt.of(holders.size()) : OptionalInt.empty(),
        traffic(holders.size()));
  }

  /** Runs until all live peers have the same facts; empty if that takes more than {@code limit}. */
  public OptionalInt roundsUntilAgreed(int limit) {
    for (int rounds = 0; rounds <= limit; rounds++) {
      IntStream living = IntStream.range(0, size()).filter(i -> canReach.test(i, i));
      if (living.mapToLong(i -> peers.get(i).peers().hash()).distinct().count() == 1) {
        return OptionalInt.of(rounds);
      }
      gossipRound();
    }
    return OptionalInt.empty();
  }

  private void gossipRound() {
    now += ROUND_MILLIS;
    for (int i = 0; i < peers.size(); i++) {
      carryOut(i, peers.get(i).handle(new Gossip.Input.Round(now)));
    }
    deliver();
  }

  /**
   * The errors of one epoch of aggregation.
   *
   * @param meanErrors the largest relative error of the mean at any peer, after each round
   * @param countErrors the same for the count; infinite while a peer does not know the count
   * @param extremesKnown the rounds until all peers knew minimum and maximum; empty if some did not
   * @param traffic the traffic of aggregation
   */
  public record Aggregated(
      List<Double> meanErrors,
      List<Double> countErrors,
      OptionalInt extremesKnown,
      Traffic traffic) {
    public Aggregated {
      meanErrors = List.copyOf(meanErrors);
      countErrors = List.copyOf(countErrors);
    }
  }

  /** Runs one epoch of aggregation over random numbers from 0 to 999. */
  public Aggregated measureAggregation() {
    resetTraffic();
    List<Double> meanErrors = new ArrayList<>();
    List<Double> countErrors = new ArrayList<>();
    OptionalInt extremes = OptionalInt.empty();
    double mean = values.stream().mapToDouble(Double::doubleValue).average().orElseThrow();
    double min = values.stream().mapToDouble(Double::doubleValue).min().orElseThrow();
    double max = values.stream().mapToDouble(Double::doubleValue).max().orElseThrow();
    int rounds = Aggregation.epochRounds(peers.size() - 1);
    for (int round = 1; round <= rounds; round++) {
      aggregationRound();
      List<Aggregate> told =
          aggregations.stream().flatMap(peer -> peer.estimate(VALUE).stream()).toList();
      meanErrors.add(worst(told, mean, it -> OptionalDouble.of(it.mean())));
      countErrors.add(worst(told, peers.size(), Aggregate::count));
      if (extremes.isEmpty() && told.stream().allMatch(it -> it.min() == min && it.max() == max)) {
        extremes = OptionalInt.of(round);
      }
    }
    return new Aggregated(meanErrors, countErrors, extremes, traffic(rounds));
  }

  private interface Figure {
    OptionalDouble of(Aggregate told);
  }

  private static double worst(List<Aggregate> told, double right, Figure figure) {
    return told.stream()
        .map(figure::of)
        .mapToDouble(it ->
            it.isPresent() ? Math.abs(it.getAsDouble() - right) / right : Double.POSITIVE_INFINITY)
        .max()
        .orElse(Double.POSITIVE_INFINITY);
  }

  private void aggregationRound() {
    for (int i = 0; i < peers.size(); i++) {
      Optional<PeerId> partner = peers.get(i).samplePeers(1).stream().findFirst();
      Aggregation.Sample sample =
          new Aggregation.Sample(Map.of(VALUE, values.get(i)), i == 0, peers.size() - 1);
      sendAll(i, aggregations.get(i).handle(new Aggregation.Input.Round(partner, sample)));
    }
    deliver();
  }

  private void deliver() {
    for (Sent next = underWay.poll(); next != null; next = underWay.poll()) {
      if (next.message() instanceof GossipMessage it) {
        carryOut(next.to(), peers.get(next.to()).handle(new Gossip.Input.Received(now, it)));
      } else {
        AggregationMessage it = (AggregationMessage) next.message();
        sendAll(next.to(), aggregations.get(next.to()).handle(new Aggregation.Input.Received(it)));
      }
    }
  }

  private void carryOut(int from, List<Gossip.Effect> effects) {
    for (Gossip.Effect effect : effects) {
      if (effect instanceof Gossip.Effect.Send it) {
        send(from, indexes.get(it.to()), it.message());
      } else if (effect instanceof Gossip.Effect.FactsUpdated) {
        learned++;
      }
    }
  }

  private void sendAll(int from, List<Aggregation.Send> sends) {
    sends.forEach(it -> send(from, indexes.get(it.to()), it.message()));
  }

  private void send(int from, int to, Object message) {
    int size = bytesOf.applyAsInt(message);
    messages++;
    bytes += size;
    bytesBetweenZones += from % ZONES == to % ZONES ? 0 : size;
    if (random.unit() >= loss && canReach.test(from, to)) {
      underWay.add(new Sent(to, message));
    }
  }

  private static PeerId id(int index) {
    return new PeerId("peer-%08x".formatted(index));
  }

  private static PeerFacts facts(int index, long life, int port) {
    return new PeerFacts(
        id(index),
        new Version(life, 0),
        "10.0." + index / 256 + "." + index % 256 + ":" + port,
        "zone-" + index % ZONES,
        Set.of("cpu"),
        new Load(1, 2, 8, OptionalDouble.of(0.25), 3),
        List.of(id(index + 1), id(index + 2), id(index + 3), id(index + 4)),
        Map.of(id(index + 1), 0.9, id(index + 2), 0.95, id(index + 3), 0.8, id(index + 4), 1.0));
  }
}
