package dev.mesh.protocols.simulation;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.heartbeat.FailureDetector.Effect;
import dev.mesh.protocols.heartbeat.Heartbeat;
import dev.mesh.protocols.simulation.DetectionSimulation.Setup;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/**
 * The measurements of a simulation of failure detectors. The mesh first runs idle, to measure
 * traffic and false alarms. Then some peers crash.
 *
 * @param crashes the number of peers that crashed
 * @param delays how soon the crashes were noticed
 * @param unnoticed the number of crashes that some peer had not learned of at the end
 * @param peerHours the simulated time in hours, multiplied by the number of peers
 * @param falseSuspicions suspicions of live peers by their observers, per peer and hour
 * @param falseFailures how often a quorum declared a live peer failed, per peer and hour
 * @param traffic what peers sent in the idle time
 */
public record DetectionFigures(
    Setup setup,
    int crashes,
    Delays delays,
    int unnoticed,
    double peerHours,
    double falseSuspicions,
    double falseFailures,
    Traffic traffic) {

  /**
   * The times from a crash to each stage of its detection; empty for a stage that was never
   * reached.
   *
   * @param suspected the time to the first suspicion
   * @param confirmed the time to the confirmation by a quorum
   * @param knownToAll the time until every live peer knows of the crash
   */
  public record Delays(
      Optional<Times> suspected, Optional<Times> confirmed, Optional<Times> knownToAll) {}

  /**
   * The traffic of failure detection.
   *
   * @param messages the messages that a peer sends in a second
   * @param bytes the bytes that a peer sends in a second
   * @param busiest the messages that the busiest peer sends and receives in a second
   */
  public record Traffic(double messages, double bytes, double busiest) {}

  /** The distribution of a delay. */
  public record Times(Duration median, Duration percentile99, Duration longest) {
    static Optional<Times> of(List<Duration> times) {
      List<Duration> sorted = times.stream().sorted().toList();
      int count = sorted.size();
      return count == 0
          ? Optional.empty()
          : Optional.of(
              new Times(
                  sorted.get((count - 1) / 2),
                  sorted.get((int) Math.ceil(0.99 * count) - 1),
                  sorted.get(count - 1)));
    }
  }

  /**
   * Runs the scenario and returns the measurements.
   *
   * @param quiet how long the traffic is measured before the first crash
   * @param crashes the number of peers that crash, spread over one heartbeat interval; fewer than
   *     half of all peers
   * @param bytesOf the size of a message on the wire
   */
  public static DetectionFigures measure(
      Setup setup,
      Duration quiet,
      int crashes,
      RandomSource random,
      ToIntFunction<Heartbeat> bytesOf) {
    return new Measurement(setup, random, bytesOf).run(quiet, crashes);
  }

  /** A crash, and how long it took until others noticed. */
  private static final class Crash {
    final long at;
    Optional<Duration> suspected = Optional.empty();
    Optional<Duration> confirmed = Optional.empty();
    Optional<Duration> known = Optional.empty();
    final Set<PeerId> knowing = new HashSet<>();

    Crash(long at) {
      this.at = at;
    }

    Optional<Duration> since(long now) {
      return Optional.of(Duration.ofNanos(now - at));
    }
  }

  private static final class Measurement {
    private final Setup setup;
    private final RandomSource random;
    private final DetectionSimulation simulation;
    private final Map<PeerId, Crash> crashes = new TreeMap<>();
    private int toKnow;
    private long falseSuspicions;
    private long falseFailures;

    Measurement(Setup setup, RandomSource random, ToIntFunction<Heartbeat> bytesOf) {
      this.setup = setup;
      this.random = random;
      this.simulation = new DetectionSimulation(setup, random, bytesOf, this::declared);
    }

    DetectionFigures run(Duration quiet, int count) {
      simulation.run(setup.settings().timeout()); // peers that meet send more messages
      simulation.resetTraffic();
      simulation.run(quiet);
      double seconds = seconds(quiet);
      Traffic traffic =
          new Traffic(
              simulation.messages() / seconds / setup.peers(),
              simulation.bytes() / seconds / setup.peers(),
              simulation.messagesOfBusiest() / seconds);
      toKnow = setup.peers() - count;
      List<PeerId> victims = random.sample(simulation.ids(), count);
      for (PeerId victim : victims) {
        simulation.run(setup.settings().interval().dividedBy(count));
        crashes.put(victim, new Crash(simulation.now()));
        simulation.crash(victim);
      }
      Duration timeout = setup.settings().timeout().multipliedBy(4);
      simulation.run(timeout);
      double peerHours = setup.peers() * seconds(Duration.ofNanos(simulation.now())) / 3600;
      return new DetectionFigures(
          setup,
          count,
          new Delays(
              times(crash -> crash.suspected),
              times(crash -> crash.confirmed),
              times(crash -> crash.known)),
          (int) crashes.values().stream().filter(it -> it.known.isEmpty()).count(),
          peerHours,
          falseSuspicions / peerHours,
          falseFailures / peerHours,
          traffic);
    }

    private Optional<Times> times(Function<Crash, Optional<Duration>> delay) {
      return Times.of(
          crashes.values().stream().flatMap(crash -> delay.apply(crash).stream()).toList());
    }

    private static double seconds(Duration time) {
      return time.toNanos() / 1e9;
    }

    private void declared(long now, PeerId at, Effect effect) {
      if (effect instanceof Effect.PeerSuspected it && it.by().equals(at)) {
        Crash crash = crashes.get(it.peer());
        if (crash == null) {
          falseSuspicions++;
        } else if (crash.suspected.isEmpty()) {
          crash.suspected = crash.since(now);
        }
      } else if (effect instanceof Effect.PeerFailed it) {
        failed(now, at, it);
      }
    }

    private void failed(long now, PeerId at, Effect.PeerFailed failed) {
      Crash crash = crashes.get(failed.peer());
      if (crash == null) {
        falseFailures += failed.by().equals(at) ? 1 : 0;
        return;
      }
      if (crash.confirmed.isEmpty()) {
        crash.confirmed = crash.since(now);
      }
      if (!crashes.containsKey(at) && crash.knowing.add(at) && crash.knowing.size() == toKnow) {
        crash.known = crash.since(now);
      }
    }
  }
}
