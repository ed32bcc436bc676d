package dev.mesh.protocols.heartbeat;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.heartbeat.FailureDetector.Effect;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import dev.mesh.protocols.heartbeat.FailureDetector.Input;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** The failure detector of peer 0. The tests play the role of all other peers. */
abstract class DetectorFixture {
  static final HeartbeatSettings SETTINGS =
      new HeartbeatSettings(Duration.ofSeconds(1), Duration.ofSeconds(3));
  static final long SECOND = 1_000_000_000L;
  static final Incarnation FIRST = Incarnation.first(1);
  static final Incarnation REFUTED = new Incarnation(1, 1);

  final FailureDetector core = new FailureDetector(peer(0), 1, SETTINGS);
  final List<Effect> declared = new ArrayList<>();
  final List<String> reconnects = new ArrayList<>();
  final Map<PeerId, Incarnation> answering = new TreeMap<>();
  Predicate<PeerId> findsSilent = by -> false;
  Predicate<PeerId> answersProbes = by -> false;
  long nowNanos;

  /** Starts a mesh in which all other peers answer. */
  void mesh(int peers) {
    List<PeerId> all = IntStream.range(0, peers).mapToObj(DetectorFixture::peer).toList();
    take(new Input.PeersChanged(nowNanos, ObserverRings.of(all, 9)));
    for (PeerId other : all.subList(1, peers)) {
      answering.put(other, FIRST);
      take(new Input.PeerKnown(nowNanos, other, 1));
    }
    run(1);
    declared.clear();
  }

  void run(int seconds) {
    for (int i = 0; i < seconds * HeartbeatSettings.TICKS; i++) {
      nowNanos += SETTINGS.tick().toNanos();
      take(new Input.Tick(nowNanos));
    }
  }

  void take(Input input) {
    List<Effect> effects = core.handle(input);
    core.checkInvariants();
    for (Effect effect : effects) {
      switch (effect) {
        case Effect.Send send -> answer(send.to(), send.message());
        case Effect.Probe it -> {
          if (answersProbes.test(it.to())) {
            take(new Input.ProbeHeard(nowNanos, it.to()));
          }
        }
        case Effect.Reconnect it -> reconnects.add(it.to() + " at " + nowNanos / SECOND + " s");
        default -> declared.add(effect);
      }
    }
  }

  void answer(PeerId by, Heartbeat message) {
    Incarnation incarnation = answering.get(by);
    if (incarnation != null && message instanceof Heartbeat.Ping ping) {
      receive(new Heartbeat.Pong(by, incarnation, ping.sentAt(), List.of(), List.of()));
    } else if (incarnation != null && message instanceof Heartbeat.AskConfirmation ask) {
      receive(
          new Heartbeat.Confirmation(
              by, incarnation, ask.suspect(), ask.suspectIncarnation(), findsSilent.test(by)));
    }
  }

  void receive(Heartbeat message) {
    take(new Input.Received(nowNanos, message));
  }

  void receiveUpdate(PeerId of, Incarnation incarnation, Health health) {
    PeerId by = health == Health.UP ? of : of.equals(peer(1)) ? peer(2) : peer(1);
    HealthUpdate update = new HealthUpdate(of, incarnation, health, by);
    receive(new Heartbeat.Pong(peer(1), FIRST, nowNanos, List.of(update), List.of()));
  }

  Health healthOf(int peer) {
    return core.health().get(peer(peer));
  }

  /** Returns the answer to a ping from peer 1. */
  Heartbeat.Pong pong() {
    return core
        .handle(
            new Input.Received(
                nowNanos, new Heartbeat.Ping(peer(1), FIRST, nowNanos, List.of(), List.of())))
        .stream()
        .map(effect -> ((Effect.Send) effect).message())
        .map(Heartbeat.Pong.class::cast)
        .findFirst()
        .orElseThrow();
  }

  static PeerId peer(int index) {
    return new PeerId("p%02d".formatted(index));
  }
}
