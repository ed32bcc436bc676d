package dev.mesh.protocols.gossip.aggregation;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.gossip.aggregation.AggregationMessage.Ack;
import dev.mesh.protocols.gossip.aggregation.AggregationMessage.Share;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Computes the mean, sum, count, minimum and maximum of named values over all peers, at every peer,
 * by push-sum (Kempe, Dobra and Gehrke 2003, §2).
 *
 * <p>In each round, a peer keeps half of its sums and sends the other half to a random peer. The
 * ratio of two sums therefore becomes the same everywhere, with an error that falls exponentially.
 * The mean is the ratio of sum and count. The absolute count and sum need a reference: one peer,
 * the root, contributes a weight of 1 in total. If several peers consider themselves the root, the
 * result is corrected for the number of roots; if no peer does, count and sum stay unknown.
 *
 * <p>Push-sum is correct only while no part of the sums (the "mass") is lost. A peer therefore
 * repeats each share (the half that it has sent) until it is acknowledged, and a receiver counts it
 * once. The mass of a peer that died is lost until the next epoch, in which all peers start again
 * with their current values (Jelasity, Montresor and Babaoglu 2005, §4). A peer that hears of a
 * later epoch joins it. After enough rounds to converge, the epoch is idle: no new shares are sent
 * until a peer's contribution changes or the epoch reaches its maximum length.
 *
 * <p>Used by one thread at a time. State and messages are bounded, whatever the size of the mesh.
 */
public final class Aggregation {
  private static final int BASE_ROUNDS = 10;
  private static final int ROUNDS_PER_LOG = 3;

  /** An epoch that ended early still gives a result if it reached this fraction of its length. */
  private static final double MIN_COMPLETE = 0.75;

  /**
   * An epoch lasts at most this many times its usual length, because a peer may have died, and only
   * a new epoch makes up for its lost mass.
   */
  private static final long MAX_AGE_EPOCHS = 20;

  private static final int FIRST_SEQUENCE_BOUND = 1 << 30;

  /**
   * This peer's contribution if an epoch starts in this round.
   *
   * @param values finite numbers by name, at most {@value Epoch#MAX_NAMES} names in the whole mesh
   * @param isRoot whether this peer considers itself the root; this should be true at exactly one
   *     of the reachable peers
   * @param otherPeers the approximate number of other peers
   */
  public record Sample(Map<String, Double> values, boolean isRoot, int otherPeers) {
    public Sample {
      values = Map.copyOf(values);
    }
  }

  /** The inputs of the aggregation. */
  public sealed interface Input {
    /**
     * A round begins.
     *
     * @param partner a random reachable peer; empty if there is none
     */
    record Round(Optional<PeerId> partner, Sample sample) implements Input {}

    /** A message has arrived. It is ignored if it has a {@link AggregationMessage#fault}. */
    record Received(AggregationMessage message) implements Input {}
  }

  /** A message that the caller has to send. */
  public record Send(PeerId to, AggregationMessage message) {}

  private static final Sample NOTHING = new Sample(Map.of(), false, 0);

  private final PeerId self;
  private final List<Send> sends = new ArrayList<>();

  /**
   * The sequence number of the last share. It starts at a random number: a restarted peer must not
   * reuse numbers that others have already counted in the current epoch.
   */
  private long sequence;

  private long round;
  private Sample sample = NOTHING;

  /** This peer's contribution to {@link #current}. */
  private Sample contributed = sample;

  private Optional<Epoch> current = Optional.empty();
  private Optional<Epoch> finished = Optional.empty();

  /** Whether a message has arrived since the start of this peer. */
  private boolean hasHeard;

  public Aggregation(PeerId self, RandomSource random) {
    this.self = self;
    this.sequence = (long) random.below(FIRST_SEQUENCE_BOUND) << 30;
  }

  public List<Send> handle(Input input) {
    sends.clear();
    if (input instanceof Input.Round it) {
      onRound(it);
    } else if (input instanceof Input.Received it) {
      onMessage(it.message());
    } else {
      throw new IllegalArgumentException("unknown input " + input);
    }
    return List.copyOf(sends);
  }

  /** Returns the statistics of a value from the last finished epoch; empty if there are none. */
  public Optional<Aggregate> result(String name) {
    return finished.flatMap(epoch -> epoch.aggregate(name, round));
  }

  /** Returns the statistics of all values from the last finished epoch, by name. */
  public Map<String, Aggregate> results() {
    Map<String, Aggregate> results = new TreeMap<>();
    finished
        .map(epoch -> epoch.held().parts().keySet())
        .orElse(Set.of())
        .forEach(name -> result(name).ifPresent(found -> results.put(name, found)));
    return results;
  }

  /** Returns the current epoch's estimate of a value's statistics. Early estimates are far off. */
  public Optional<Aggregate> estimate(String name) {
    return current.flatMap(epoch -> epoch.aggregate(name, round));
  }

  /** Returns the length of an epoch in rounds. */
  public static int epochRounds(int otherPeers) {
    int log = Integer.SIZE - Integer.numberOfLeadingZeros(otherPeers);
    return BASE_ROUNDS + ROUNDS_PER_LOG * log;
  }

  private void onRound(Input.Round input) {
    round++;
    sample = input.sample();
    int length = epochRounds(sample.otherPeers());
    if (current.isEmpty()) {
      startEpoch(0, sample);
    } else if (ageOf(current.get()) >= length) {
      finished = current;
      if (!sample.equals(contributed) || ageOf(current.get()) >= MAX_AGE_EPOCHS * length) {
        startEpoch(current.get().number() + 1, sample);
      }
    }
    Epoch epoch = current.orElseThrow();
    epoch.pending().forEach(this::send);
    if (ageOf(epoch) < length) {
      input.partner().flatMap(to -> epoch.split(to, ++sequence)).ifPresent(this::send);
    }
  }

  private long ageOf(Epoch epoch) {
    return round - epoch.firstRound();
  }

  private void startEpoch(long number, Sample contribution) {
    if (current.isPresent()
        && ageOf(current.get()) >= MIN_COMPLETE * epochRounds(sample.otherPeers())) {
      finished = current;
    }
    contributed = contribution;
    current =
        Optional.of(new Epoch(self, number, round, contribution.values(), contribution.isRoot()));
  }

  private void onMessage(AggregationMessage message) {
    boolean isIgnored = message.fault().isPresent() || message.from().equals(self);
    if (current.isEmpty() || isIgnored) {
      return;
    }
    if (message.epoch() > current.get().number()) {
      // A peer that has just restarted adds nothing: it may have contributed to this epoch before.
      startEpoch(message.epoch(), hasHeard ? sample : NOTHING);
    }
    hasHeard = true;
    Epoch epoch = current.get();
    boolean isCurrent = message.epoch() == epoch.number();
    if (message instanceof Share share) {
      // A share of an old epoch is acknowledged too, so that its sender stops repeating it.
      if (!isCurrent || epoch.add(share)) {
        sends.add(new Send(share.from(), new Ack(self, epoch.number(), share.sequence())));
      }
    } else if (message instanceof Ack ack && isCurrent) {
      epoch.onAck(ack.sequence());
    }
  }

  private void send(Epoch.Pending pending) {
    sends.add(new Send(pending.to(), pending.share()));
  }
}
