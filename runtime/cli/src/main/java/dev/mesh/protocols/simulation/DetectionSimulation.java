package dev.mesh.protocols.simulation;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.heartbeat.FailureDetector;
import dev.mesh.protocols.heartbeat.FailureDetector.Effect;
import dev.mesh.protocols.heartbeat.FailureDetector.Input;
import dev.mesh.protocols.heartbeat.Heartbeat;
import dev.mesh.protocols.heartbeat.HeartbeatSettings;
import dev.mesh.protocols.heartbeat.ObserverRings;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;

/**
 * Runs failure detectors in virtual time over a network that delays and loses messages. Peers can
 * crash, restart, freeze and be slow. Links can be cut in one direction or both. Used by one thread
 * at a time.
 */
public final class DetectionSimulation {
  private static final Duration SHORTEST_DELAY = Duration.ofNanos(200_000);
  private static final Duration LONGEST_DELAY = Duration.ofMillis(5);

  /**
   * The simulated mesh.
   *
   * @param peers the number of peers, at least 1
   * @param loss the share of messages that are lost, 0 to 1
   * @param slow the share of slow peers, 0 to 1. A slow peer works for up to half a time-out, then
   *     stalls for up to three fifths of a time-out, and so on
   */
  public record Setup(int peers, double loss, double slow, HeartbeatSettings settings) {
    public Setup {
      if (peers < 1 || !(loss >= 0 && loss <= 1) || !(slow >= 0 && slow <= 1)) {
        throw new IllegalArgumentException(
            peers
                + " peers, loss of "
                + loss
                + ", slow "
                + slow
                + ": give at least 1 peer and shares from 0 to 1");
      }
    }
  }

  /** Receives the findings of the detectors: all effects except messages to send. */
  @FunctionalInterface
  public interface Listener {
    void declared(long now, PeerId at, Effect effect);
  }

  /** Says which links are cut. */
  @FunctionalInterface
  public interface Cut {
    boolean between(PeerId from, PeerId to);
  }

  /** The arrival of a message; a tick if {@code message} is null. */
  private record Event(
      long at, long sequence, SimulatedDetector to, long life, Heartbeat message) {}

  private final Setup setup;
  private final RandomSource random;
  private final ToIntFunction<Heartbeat> bytesOf;
  private final Listener listener;
  private final SimulatedDetector.Stalls stalls;
  private final ObserverRings rings;
  private final List<SimulatedDetector> peers;
  private final Map<PeerId, SimulatedDetector> byId = new HashMap<>();
  private final PriorityQueue<Event> events =
      new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingLong(Event::sequence));
  private Cut cut = (from, to) -> false;
  private long now;
  private long scheduled;
  private long bytes;

  /**
   * Creates a mesh in which all peers know each other.
   *
   * @param bytesOf the size of a message on the wire
   */
  public DetectionSimulation(
      Setup setup, RandomSource random, ToIntFunction<Heartbeat> bytesOf, Listener listener) {
    this.setup = setup;
    this.random = random;
    this.bytesOf = bytesOf;
    this.listener = listener;
    long timeout = setup.settings().timeout().toNanos();
    this.stalls = new SimulatedDetector.Stalls(timeout / 2, timeout / 20, timeout * 3 / 5);
    this.peers =
        IntStream.range(0, setup.peers())
            .mapToObj(i -> new SimulatedDetector(peer(i), random.unit() < setup.slow()))
            .toList();
    this.rings = ObserverRings.of(ids(), HeartbeatSettings.OBSERVERS);
    for (SimulatedDetector each : peers) {
      byId.put(each.id, each);
      begin(each);
    }
  }

  /** Returns the id of the peer with this index, from 0. */
  public static PeerId peer(int index) {
    return new PeerId("peer-%05d".formatted(index));
  }

  /** Lets time pass. */
  public void run(Duration time) {
    long until = now + time.toNanos();
    while (!events.isEmpty() && events.peek().at() <= until) {
      Event event = events.remove();
      now = event.at();
      happen(event);
    }
    now = until;
  }

  /** Returns the virtual time in nanoseconds, from 0. */
  public long now() {
    return now;
  }

  public void crash(PeerId peer) {
    byId.get(peer).crashed = true;
  }

  /** Restarts a crashed peer in a new incarnation. */
  public void restart(PeerId peer) {
    SimulatedDetector again = byId.get(peer);
    again.crashed = false;
    again.life++;
    begin(again);
  }

  /**
   * Freezes a peer for some time. Messages that arrive meanwhile are delivered when the peer
   * resumes.
   */
  public void freeze(PeerId peer, Duration time) {
    byId.get(peer).freeze(now, now + time.toNanos());
  }

  /** Cuts these links and restores all others. */
  public void cut(Cut now) {
    cut = now;
  }

  /** Sends a message that the detector did not produce, to simulate a faulty peer. */
  public void say(PeerId from, PeerId to, Heartbeat message) {
    send(byId.get(from), new Effect.Send(to, message));
  }

  public List<PeerId> ids() {
    return peers.stream().map(each -> each.id).toList();
  }

  public FailureDetector detector(PeerId peer) {
    return byId.get(peer).detector;
  }

  /** Sets the counts of messages and bytes to 0. */
  public void resetTraffic() {
    bytes = 0;
    for (SimulatedDetector each : peers) {
      each.sent = 0;
      each.received = 0;
    }
  }

  /** Returns the number of messages sent so far. */
  public long messages() {
    return peers.stream().mapToLong(each -> each.sent).sum();
  }

  /** Returns the number of messages that the busiest peer has sent and received so far. */
  public long messagesOfBusiest() {
    return peers.stream().mapToLong(each -> each.sent + each.received).max().orElse(0);
  }

  /** Returns the number of bytes sent so far. */
  public long bytes() {
    return bytes;
  }

  private void begin(SimulatedDetector each) {
    each.detector = new FailureDetector(each.id, each.life, setup.settings());
    handle(each, new Input.PeersChanged(now, rings));
    for (PeerId other : rings.subjectsOf(each.id)) {
      handle(each, new Input.PeerKnown(now, other, 1));
    }
    schedule(random.between(1, setup.settings().tick().toNanos()), each, each.life, null);
  }

  private void happen(Event event) {
    SimulatedDetector to = event.to();
    if (to.crashed || (event.message() == null && event.life() != to.life)) {
      return;
    }
    long ready = to.readyAt(now, stalls, random);
    if (ready > now) {
      events.add(new Event(ready, event.sequence(), to, event.life(), event.message()));
    } else if (event.message() == null) {
      handle(to, new Input.Tick(now));
      schedule(setup.settings().tick().toNanos(), to, to.life, null);
    } else {
      to.received++;
      handle(to, new Input.Received(now, event.message()));
    }
  }

  private void handle(SimulatedDetector at, Input input) {
    for (Effect effect : at.detector.handle(input)) {
      if (effect instanceof Effect.Send send) {
        send(at, send);
      } else {
        listener.declared(now, at.id, effect);
      }
    }
  }

  private void send(SimulatedDetector from, Effect.Send send) {
    from.sent++;
    bytes += bytesOf.applyAsInt(send.message());
    SimulatedDetector to = byId.get(send.to());
    boolean lost = random.unit() < setup.loss() || cut.between(from.id, to.id);
    if (!lost) {
      long delay = random.between(SHORTEST_DELAY.toNanos(), LONGEST_DELAY.toNanos());
      schedule(delay, to, to.life, send.message());
    }
  }

  private void schedule(long delay, SimulatedDetector to, long life, Heartbeat message) {
    events.add(new Event(now + delay, scheduled++, to, life, message));
  }
}
