package dev.mesh.protocols.gossip.aggregation;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.gossip.aggregation.AggregationMessage.Mass;
import dev.mesh.protocols.gossip.aggregation.AggregationMessage.Part;
import dev.mesh.protocols.gossip.aggregation.AggregationMessage.Share;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;

/**
 * One peer's state in one epoch of {@link Aggregation}. Invariant: unless a peer dies, the {@link
 * Mass} held by all peers plus the shares in flight equals the sum of all contributions.
 */
final class Epoch {
  /**
   * The maximum number of shares that wait for acknowledgements. At this limit, no new share is
   * sent until an acknowledgement arrives.
   */
  static final int MAX_PENDING = 32;

  /**
   * The maximum number of shares that a peer accepts in an epoch. Further shares are not
   * acknowledged, so their senders keep them.
   */
  static final int MAX_RECEIPTS = 1024;

  /**
   * The maximum number of named values. A share that would exceed this limit is not acknowledged,
   * so its sender keeps it.
   */
  static final int MAX_NAMES = 64;

  /** The maximum number of roots. If there are more, count and sum stay unknown. */
  static final int MAX_ROOTS = 8;

  /** A share that is not acknowledged yet. */
  record Pending(PeerId to, Share share) {}

  private record Receipt(PeerId from, long sequence) {}

  private final PeerId self;
  private final long number;
  private final long firstRound;
  private final Map<Long, Pending> pending = new LinkedHashMap<>();
  private final Set<Receipt> receipts = new HashSet<>();
  private Mass held;

  /**
   * Starts with this peer's contribution.
   *
   * @param firstRound this peer's round in which the epoch starts
   */
  Epoch(PeerId self, long number, long firstRound, Map<String, Double> values, boolean isRoot) {
    this.self = self;
    this.number = number;
    this.firstRound = firstRound;
    Map<String, Part> parts = new HashMap<>();
    values.forEach((name, value) -> parts.put(name, Part.of(value)));
    this.held = new Mass(isRoot ? 1 : 0, isRoot ? Set.of(self) : Set.of(), parts);
  }

  long number() {
    return number;
  }

  long firstRound() {
    return firstRound;
  }

  Mass held() {
    return held;
  }

  /** Returns the shares that are not acknowledged yet. */
  Collection<Pending> pending() {
    return pending.values();
  }

  /** Takes half of the held mass for another peer; empty if too many shares are pending. */
  Optional<Pending> split(PeerId to, long sequence) {
    if (pending.size() >= MAX_PENDING) {
      return Optional.empty();
    }
    Map<String, Part> halves = new HashMap<>();
    held.parts().forEach((name, part) -> halves.put(name, part.half()));
    held = new Mass(held.weight() / 2, held.roots(), halves);
    Pending half = new Pending(to, new Share(self, number, sequence, held));
    pending.put(sequence, half);
    return Optional.of(half);
  }

  void onAck(long sequence) {
    pending.remove(sequence);
  }

  /**
   * Adds a share to the held mass. Returns whether the share has been counted, by this call or an
   * earlier call.
   */
  boolean add(Share share) {
    Receipt receipt = new Receipt(share.from(), share.sequence());
    if (receipts.contains(receipt)) {
      return true;
    }
    Map<String, Part> parts = new HashMap<>(held.parts());
    share.mass().parts().forEach((name, part) -> parts.merge(name, part, Part::plus));
    if (receipts.size() >= MAX_RECEIPTS || parts.size() > MAX_NAMES) {
      return false;
    }
    receipts.add(receipt);
    Set<PeerId> roots = new HashSet<>(held.roots());
    share.mass().roots().stream().sorted().limit(MAX_ROOTS + 1L).forEach(roots::add);
    held = new Mass(held.weight() + share.mass().weight(), roots, parts);
    return true;
  }

  /** Returns the statistics of a value so far; empty if this peer has not heard of the value. */
  Optional<Aggregate> aggregate(String name, long currentRound) {
    Part part = held.parts().get(name);
    if (part == null || part.count() <= 0) {
      return Optional.empty();
    }
    int roots = held.roots().size();
    boolean isScaleKnown = held.weight() > 0 && roots <= MAX_ROOTS;
    double scale = roots / held.weight();
    return Optional.of(
        new Aggregate(
            name,
            number,
            currentRound - firstRound,
            part.sum() / part.count(),
            part.min(),
            part.max(),
            isScaleKnown ? OptionalDouble.of(part.count() * scale) : OptionalDouble.empty(),
            isScaleKnown ? OptionalDouble.of(part.sum() * scale) : OptionalDouble.empty()));
  }
}
