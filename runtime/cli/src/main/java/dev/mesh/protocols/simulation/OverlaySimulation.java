package dev.mesh.protocols.simulation;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.StableHash;
import dev.mesh.protocols.overlay.Candidate;
import dev.mesh.protocols.overlay.Overlay;
import dev.mesh.protocols.overlay.Overlay.Effect;
import dev.mesh.protocols.overlay.Overlay.Input;
import dev.mesh.protocols.overlay.OverlayMessage;
import dev.mesh.protocols.overlay.OverlaySettings;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * Simulates the overlay of a mesh. In each round, all live peers take their turns in random order.
 * Some messages are lost, and one in ten arrives a round late. The failure detector reports a join,
 * a crash or a cut in the second round after it, which is later than {@link DetectionSimulation}
 * measures.
 */
public final class OverlaySimulation {
  private static final int LATE_PERCENT = 10;
  private static final int SEEDS = 3;
  private static final int SEEDS_ASKED_EVERY = 10;
  private static final int SETTLED_AFTER = 10;
  private static final int DETECTION_ROUNDS = 2;

  /** How many running peers a search is given. A real peer is given all that are registered. */
  private static final int PEERS_PER_SEARCH = 3;

  private record Sent(int from, int to, OverlayMessage message) {}

  /**
   * The state of the overlay.
   *
   * @param largest the share of live peers in the largest component
   * @param cutOff the number of peers that are outside the largest component although they joined
   *     at least ten rounds ago
   * @param cutPoints the number of peers whose loss would split their component
   * @param degrees a histogram: element i is the number of peers with i neighbours
   */
  public record Measured(
      int peers,
      int components,
      double largest,
      int cutOff,
      int cutPoints,
      List<Integer> degrees,
      Defects defects) {
    /** Returns whether all live peers are connected. */
    public boolean isConnected() {
      return components == 1;
    }

    /** Returns whether nothing needs repair. */
    public boolean isRepaired() {
      return isConnected() && cutPoints == 0 && defects.equals(Defects.NONE);
    }
  }

  /**
   * The numbers of peers that have the wrong neighbours.
   *
   * @param outsideLimits peers with too few or too many neighbours
   * @param withoutOtherZone peers without a neighbour in another zone
   * @param withoutSuccessor peers without their successor on the ring
   */
  public record Defects(int outsideLimits, int withoutOtherZone, int withoutSuccessor) {
    static final Defects NONE = new Defects(0, 0, 0);
  }

  private final RandomSource random;
  private final OverlaySettings settings;
  private final List<Overlay> peers = new ArrayList<>();
  private final List<Candidate> candidates = new ArrayList<>();
  private final List<Boolean> alive = new ArrayList<>();
  private final Map<PeerId, Integer> crashedIn = new HashMap<>();
  private final BitSet roundsWithHealthNews = new BitSet();
  private final List<Integer> joinedIn = new ArrayList<>();
  private final Map<PeerId, Integer> indexes = new HashMap<>();
  private final Deque<Sent> underWay = new ArrayDeque<>();
  private final List<Sent> late = new ArrayList<>();
  private final int zones;
  private final ToIntFunction<OverlayMessage> bytesOf;
  private boolean measuresTraffic;
  private int lossPercent;
  private IntPredicate isCutOff = index -> false;
  private int round;
  private long messages;
  private long bytes;
  private long turns;
  private long trace = 1;

  /**
   * Creates a mesh without peers.
   *
   * @param zones the number of zones, which get equally many peers
   * @param bytesOf the size of a message on the wire
   */
  public OverlaySimulation(
      RandomSource random,
      int zones,
      OverlaySettings settings,
      ToIntFunction<OverlayMessage> bytesOf) {
    this.random = random;
    this.bytesOf = bytesOf;
    this.zones = zones;
    this.settings = settings;
  }

  /** Sets the percentage of messages that are lost. */
  public void setLossPercent(int percent) {
    lossPercent = percent;
  }

  /** Cuts all links between the peers whose indexes match and the others. */
  public void cut(IntPredicate side) {
    isCutOff = side;
    roundsWithHealthNews.set(round + DETECTION_ROUNDS);
  }

  /** Restores all links. */
  public void heal() {
    cut(index -> false);
  }

  /** Returns whether both peers are alive, and no cut lies between them. */
  boolean canReach(int from, int to) {
    return alive.get(from) && alive.get(to) && isCutOff.test(from) == isCutOff.test(to);
  }

  /** Returns the indexes of a peer's neighbours. */
  List<Integer> neighboursOf(int index) {
    return peers.get(index).neighbours().stream().map(indexes::get).toList();
  }

  /** Adds peers that know only the first few peers, the seeds. */
  public void join(int count) {
    for (int i = 0; i < count; i++) {
      int index = peers.size();
      PeerId id = new PeerId("peer-" + index);
      candidates.add(new Candidate(id, 1, "10.0.0.1:" + (10_000 + index), "zone-" + index % zones));
      peers.add(new Overlay(candidates.get(index), settings, random));
      peers.get(index).handle(new Input.MayRest(true));
      alive.add(true);
      joinedIn.add(round);
      indexes.put(id, index);
      askSeeds(index);
    }
    roundsWithHealthNews.set(round + DETECTION_ROUNDS);
  }

  private void askSeeds(int index) {
    List<Candidate> seeds = candidates.subList(0, Math.min(SEEDS, candidates.size()));
    carryOut(index, peers.get(index).handle(new Input.PeersKnown(seeds)));
  }

  /** Crashes random live peers without notice. One seed peer always stays alive. */
  public void kill(int count) {
    List<Integer> living = living();
    for (int index : random.sample(living.subList(1, living.size()), count)) {
      alive.set(index, false);
      crashedIn.put(candidates.get(index).peer(), round);
    }
    roundsWithHealthNews.set(round + DETECTION_ROUNDS);
  }

  /** Returns the number of live peers. */
  public int size() {
    return (int) alive.stream().filter(it -> it).count();
  }

  private List<Integer> living() {
    List<Integer> living = new ArrayList<>();
    for (int i = 0; i < peers.size(); i++) {
      if (alive.get(i)) {
        living.add(i);
      }
    }
    return living;
  }

  /** Runs some rounds. */
  public void rounds(int count) {
    for (int i = 0; i < count; i++) {
      round();
    }
  }

  /** Runs a round. */
  public void round() {
    round++;
    underWay.addAll(late);
    late.clear();
    List<Integer> living = living();
    for (int index : random.sample(living, living.size())) {
      if (round % SEEDS_ASKED_EVERY == index % SEEDS_ASKED_EVERY) {
        askSeeds(index);
      }
      reportCrashes(index);
      if (roundsWithHealthNews.get(round)) {
        search(index, living);
      }
      turns += measuresTraffic ? 1 : 0;
      carryOut(index, peers.get(index).handle(new Input.Round()));
    }
    while (!underWay.isEmpty()) {
      Sent next = underWay.poll();
      if (alive.get(next.to())) {
        trace = trace * 31 + next.to();
        carryOut(next.to(), peers.get(next.to()).handle(new Input.Received(next.message())));
      }
    }
    living.forEach(index -> peers.get(index).checkInvariants());
  }

  /** Tells a peer which of the peers that it knows have failed. */
  private void reportCrashes(int index) {
    Overlay peer = peers.get(index);
    for (List<PeerId> known : List.of(peer.neighbours(), peer.candidates())) {
      for (PeerId other : known) {
        if (crashedIn.getOrDefault(other, round) + DETECTION_ROUNDS <= round) {
          carryOut(index, peer.handle(new Input.PeerGone(other, 1)));
        }
      }
    }
  }

  private void search(int index, List<Integer> living) {
    List<Candidate> up =
        Stream.generate(() -> living.get(random.below(living.size())))
            .filter(other -> canReach(index, other))
            .limit(PEERS_PER_SEARCH)
            .map(candidates::get)
            .toList();
    carryOut(index, peers.get(index).handle(new Input.Search(up)));
  }

  private void carryOut(int from, List<Effect> effects) {
    for (Effect effect : effects) {
      if (effect instanceof Effect.Send it) {
        if (measuresTraffic) {
          messages++;
          bytes += bytesOf.applyAsInt(it.message());
        }
        Sent sent = new Sent(from, indexes.get(it.to().peer()), it.message());
        if (canReach(from, sent.to()) && random.below(100) >= lossPercent) {
          if (random.below(100) < LATE_PERCENT) {
            late.add(sent);
          } else {
            underWay.add(sent);
          }
        }
      }
    }
  }

  /** Returns the messages that a peer sent in a round, on average since {@link #measureTraffic}. */
  public double messagesPerTurn() {
    return (double) messages / turns;
  }

  /** Returns the bytes that a peer sent in a round, on average since {@link #measureTraffic}. */
  public double bytesPerTurn() {
    return (double) bytes / turns;
  }

  /** Starts to measure the traffic. */
  public void measureTraffic() {
    measuresTraffic = true;
  }

  /** Returns a hash of the run, which is the same for all runs with the same random seed. */
  public long trace() {
    return trace;
  }

  /** Runs until nothing needs repair and returns the number of rounds, at most {@code limit}. */
  public int roundsUntilRepaired(int limit) {
    for (int rounds = 0; rounds < limit; rounds++) {
      if (measure().isRepaired()) {
        return rounds;
      }
      round();
    }
    return limit;
  }

  /**
   * Runs until all live peers are connected and returns the number of rounds, at most {@code
   * limit}.
   */
  public int roundsUntilConnected(int limit) {
    for (int rounds = 0; rounds < limit; rounds++) {
      if (measure().isConnected()) {
        return rounds;
      }
      round();
    }
    return limit;
  }

  /**
   * Measures the overlay. A connection counts if both peers are alive and list each other as
   * neighbours.
   */
  public Measured measure() {
    List<Integer> living = living();
    Map<Integer, Integer> vertices = new HashMap<>();
    living.forEach(index -> vertices.put(index, vertices.size()));
    List<List<Integer>> edges = new ArrayList<>();
    int withoutOtherZone = 0;
    for (int index : living) {
      List<Integer> kept =
          neighboursOf(index).stream().filter(other -> isMutual(index, other)).toList();
      edges.add(kept.stream().map(vertices::get).toList());
      long own = kept.stream().filter(other -> other % zones == index % zones).count();
      withoutOtherZone += zones > 1 && own == kept.size() ? 1 : 0;
    }
    OverlayGraph graph = new OverlayGraph(edges);
    List<BitSet> components = graph.components();
    return new Measured(
        living.size(),
        components.size(),
        (double) components.get(0).cardinality() / living.size(),
        (int)
            living.stream()
                .filter(index -> joinedIn.get(index) + SETTLED_AFTER <= round)
                .filter(index -> !components.get(0).get(vertices.get(index)))
                .count(),
        graph.cutPoints(),
        graph.degrees(),
        new Defects(outsideLimits(graph), withoutOtherZone, withoutSuccessor(living)));
  }

  private boolean isMutual(int one, int other) {
    return alive.get(other) && peers.get(other).neighbours().contains(candidates.get(one).peer());
  }

  private int outsideLimits(OverlayGraph graph) {
    int least = Math.min(settings.minNeighbours(), graph.size() - 1);
    int outside = 0;
    for (int vertex = 0; vertex < graph.size(); vertex++) {
      int degree = graph.degree(vertex);
      outside += degree < least || degree > settings.maxNeighbours() ? 1 : 0;
    }
    return outside;
  }

  private int withoutSuccessor(List<Integer> living) {
    List<Integer> ring = new ArrayList<>(living);
    Comparator<Integer> byPosition = (a, b) -> Long.compareUnsigned(position(a), position(b));
    ring.sort(byPosition);
    int without = 0;
    for (int i = 0; i < ring.size(); i++) {
      int at = ring.get(i);
      int successor = ring.get((i + 1) % ring.size());
      boolean kept = peers.get(at).neighbours().contains(candidates.get(successor).peer());
      without += at == successor || (kept && isMutual(at, successor)) ? 0 : 1;
    }
    return without;
  }

  private long position(int index) {
    return StableHash.of(candidates.get(index).peer().value());
  }
}
