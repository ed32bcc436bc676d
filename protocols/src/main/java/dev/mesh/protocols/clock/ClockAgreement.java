package dev.mesh.protocols.clock;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Quorum;
import dev.mesh.protocols.clock.ClockMessage.Probe;
import dev.mesh.protocols.clock.ClockMessage.Reading;
import dev.mesh.protocols.clock.MeshTime.Basis;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Reads the wall clocks of the registered peers, and finds the time that a majority agrees on.
 *
 * <p>Each clock is kept as its <i>offset</i> from this peer's monotonic clock. So a reading stays
 * valid when this peer's wall clock jumps, and that jump changes only one vote. The other peers are
 * probed in turn, {@value #PROBES} in each interval, so the load does not grow with the mesh. Until
 * a majority was heard, all peers without a reading are probed at each tick.
 *
 * <p>{@link ClockVotes} picks the time, and {@link MeshTime} applies it. Not thread-safe. Holds one
 * reading for each registered peer.
 */
public final class ClockAgreement {
  private static final int PROBES = 9;

  /** A reading is forgotten after this many probes of its peer have gone unanswered. */
  private static final int MISSED_PROBES = 3;

  /** A message to send. */
  public record Send(PeerId to, ClockMessage message) {}

  private record Sample(long offsetMillis, long takenMillis) {}

  private final PeerId self;
  private final long intervalMillis;
  private final Map<PeerId, Sample> samples = new HashMap<>();

  /** The other registered peers; the first is probed next. */
  private final Deque<PeerId> turns = new ArrayDeque<>();

  private Set<PeerId> registry = Set.of();
  private long nextProbesMillis = Long.MIN_VALUE;
  private long ownOffsetMillis;

  /** The offset of the last majority. A peer that has seen none yet takes it from another peer. */
  private Optional<Long> lastAgreed = Optional.empty();

  private MeshTime time = MeshTime.UNSETTLED;

  public ClockAgreement(PeerId self, Duration interval) {
    this.self = self;
    this.intervalMillis = interval.toMillis();
  }

  public MeshTime time() {
    return time;
  }

  /** Takes the registered peers, whose clocks vote. */
  public List<Send> updatePeers(Set<PeerId> registered, OwnClocks now) {
    if (registered.equals(registry)) {
      return List.of();
    }
    registry = Set.copyOf(registered);
    samples.keySet().retainAll(registry);
    turns.clear();
    registry.stream().filter(it -> !it.equals(self)).sorted().forEach(turns::add);
    nextProbesMillis = Long.MIN_VALUE;
    return onTick(now);
  }

  /** Sends the probes that are due. Must be called at least once in each interval. */
  public List<Send> onTick(OwnClocks now) {
    // A suspended machine stops its monotonic clock. That looks like a jump, and spoils all
    // samples.
    boolean jumped = !ClockVotes.agree(now.offsetMillis(), ownOffsetMillis);
    ownOffsetMillis = now.offsetMillis();
    Set<PeerId> due = new LinkedHashSet<>();
    if (jumped) {
      due.addAll(turns);
    } else if (!time.isSettled()) {
      turns.stream().filter(it -> !samples.containsKey(it)).forEach(due::add);
    }
    if (now.monotonicMillis() >= nextProbesMillis) {
      nextProbesMillis = now.monotonicMillis() + intervalMillis;
      for (int i = 0; i < Math.min(PROBES, turns.size()); i++) {
        due.add(turns.getFirst());
        turns.addLast(turns.removeFirst());
      }
    }
    long roundMillis = intervalMillis * (turns.size() / PROBES + 1);
    long oldestMillis = now.monotonicMillis() - (MISSED_PROBES + 1) * roundMillis;
    samples.values().removeIf(it -> it.takenMillis() < oldestMillis);
    vote(now);
    return due.stream().map(it -> probe(it, now)).toList();
  }

  /** Probes a peer that has sent a heartbeat, if its clock is unknown. */
  public List<Send> onHeard(PeerId peer, OwnClocks now) {
    return isVoter(peer) && !samples.containsKey(peer) ? List.of(probe(peer, now)) : List.of();
  }

  public List<Send> onMessage(ClockMessage message, OwnClocks now) {
    if (message instanceof Probe it) {
      Optional<Long> agreed = lastAgreed.map(offset -> now.monotonicMillis() + offset);
      return List.of(
          new Send(it.from(), new Reading(self, it.sentMillis(), now.wallMillis(), agreed)));
    }
    if (message instanceof Reading it && isVoter(it.from())) {
      onReading(it, now);
    }
    return List.of();
  }

  private boolean isVoter(PeerId peer) {
    return registry.contains(peer) && !peer.equals(self);
  }

  private Send probe(PeerId peer, OwnClocks now) {
    return new Send(peer, new Probe(self, now.monotonicMillis()));
  }

  /**
   * The other clock was read at some moment of the round trip. If this peer's clock showed the same
   * time at such a moment, the clocks count as equal; otherwise the middle is assumed.
   */
  private void onReading(Reading reading, OwnClocks now) {
    long tripMillis = now.monotonicMillis() - reading.probeSentMillis();
    if (tripMillis < 0 || tripMillis > MeshTime.TOLERANCE_MILLIS) {
      return; // too vague to tell a wrong clock from a right one
    }
    long least = reading.wallMillis() - now.monotonicMillis();
    long own = now.offsetMillis();
    long offset = own >= least && own <= least + tripMillis ? own : least + tripMillis / 2;
    samples.put(reading.from(), new Sample(offset, now.monotonicMillis()));
    if (lastAgreed.isEmpty()) {
      lastAgreed = reading.agreedMillis().map(agreed -> offset + agreed - reading.wallMillis());
    }
    vote(now);
  }

  private void vote(OwnClocks now) {
    if (registry.equals(Set.of(self))) {
      lastAgreed = Optional.of(now.offsetMillis());
      time = MeshTime.ALONE;
      return;
    }
    Map<PeerId, Long> offsets = new HashMap<>();
    samples.forEach((peer, sample) -> offsets.put(peer, sample.offsetMillis()));
    if (registry.contains(self)) {
      offsets.put(self, now.offsetMillis());
    }
    if (offsets.isEmpty()
        || !(time.isSettled() || Quorum.isMajority(offsets.size(), registry.size()))) {
      return;
    }
    ClockVotes votes = new ClockVotes(offsets.values());
    Optional<Long> agreed = votes.ofMajority(registry.size());
    if (agreed.isPresent()) {
      lastAgreed = agreed;
    }
    long chosen = agreed.orElseGet(() -> votes.withoutMajority(lastAgreed));
    offsets.values().removeIf(it -> ClockVotes.agree(it, chosen));
    offsets.replaceAll((peer, offset) -> offset - chosen);
    time = new MeshTime(agreed.isPresent() ? Basis.MAJORITY : Basis.NO_MAJORITY, chosen, offsets);
  }
}
