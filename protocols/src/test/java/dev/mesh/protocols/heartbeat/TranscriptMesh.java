package dev.mesh.protocols.heartbeat;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.heartbeat.FailureDetector.Effect;
import dev.mesh.protocols.heartbeat.FailureDetector.Input;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Failure detectors controlled by the commands of a transcript. They ping once a second and suspect
 * a peer after three seconds of silence. Messages arrive at once. Pings, pongs and repeated
 * questions are not written to the transcript.
 */
final class TranscriptMesh {
  private static final HeartbeatSettings SETTINGS =
      new HeartbeatSettings(Duration.ofSeconds(1), Duration.ofSeconds(3));

  private record Sent(PeerId from, PeerId to, Heartbeat message) {}

  private final Map<PeerId, FailureDetector> detectors = new TreeMap<>();
  private final Map<PeerId, Long> lives = new TreeMap<>();
  private final Set<PeerId> away = new HashSet<>();
  private final Set<Set<PeerId>> cutLinks = new HashSet<>();
  private final Queue<Sent> sent = new ArrayDeque<>();

  /** Messages to paused peers, which read them when they resume. */
  private final Map<PeerId, List<Sent>> unread = new TreeMap<>();

  private final List<String> lines = new ArrayList<>();

  /** The questions and answers that were written to the transcript for the current command. */
  private final Set<String> votes = new HashSet<>();

  private long nowNanos;

  List<String> execute(String command) {
    lines.clear();
    votes.clear();
    List<String> words = List.of(command.split(" "));
    List<PeerId> peers =
        words.stream().skip(1).filter(it -> !it.equals("|")).map(PeerId::new).toList();
    switch (words.get(0)) {
      case "mesh" -> {
        peers.forEach(peer -> lives.put(peer, 1L));
        peers.forEach(this::start);
        lines.clear(); // all peers have found each other
      }
      case "run" -> run(Duration.parse("PT" + words.get(1)));
      case "crash" -> {
        away.addAll(peers);
        detectors.keySet().removeAll(peers);
      }
      case "start" -> peers.forEach(this::restart);
      case "pause" -> pause(peers);
      case "resume" -> peers.forEach(this::resume);
      case "cut" -> cut(peers.subList(0, 1), peers.subList(1, peers.size()));
      case "split" -> split(command.substring("split ".length()));
      case "mend" -> cutLinks.clear();
      case "show" -> detectors.forEach(this::show);
      default -> throw new IllegalArgumentException("unknown command '" + command + "'");
    }
    return List.copyOf(lines);
  }

  private void start(PeerId peer) {
    detectors.put(peer, new FailureDetector(peer, lives.get(peer), SETTINGS));
    handle(
        peer,
        new Input.PeersChanged(
            nowNanos, ObserverRings.of(lives.keySet(), HeartbeatSettings.OBSERVERS)));
    lives.forEach((other, life) -> {
      if (!other.equals(peer)) {
        handle(peer, new Input.PeerKnown(nowNanos, other, life));
      }
    });
    deliver();
  }

  private void restart(PeerId peer) {
    away.remove(peer);
    lives.merge(peer, 1L, Long::sum);
    start(peer);
  }

  private void pause(List<PeerId> peers) {
    away.addAll(peers);
    peers.forEach(peer -> unread.put(peer, new ArrayList<>()));
  }

  private void resume(PeerId peer) {
    away.remove(peer);
    sent.addAll(unread.remove(peer));
    deliver();
  }

  private void split(String sides) {
    List<List<PeerId>> both =
        Arrays.stream(sides.split(" \\| "))
            .map(side -> Arrays.stream(side.split(" ")).map(PeerId::new).toList())
            .toList();
    cut(both.get(0), both.get(1));
  }

  private void cut(List<PeerId> some, List<PeerId> others) {
    some.forEach(one -> others.forEach(other -> cutLinks.add(Set.of(one, other))));
  }

  private void run(Duration time) {
    long end = nowNanos + time.toNanos();
    while (nowNanos < end) {
      nowNanos += SETTINGS.tick().toNanos();
      for (PeerId peer : List.copyOf(detectors.keySet())) {
        if (!away.contains(peer)) {
          handle(peer, new Input.Tick(nowNanos));
          deliver();
        }
      }
    }
  }

  private void handle(PeerId peer, Input input) {
    FailureDetector detector = detectors.get(peer);
    for (Effect effect : detector.handle(input)) {
      if (effect instanceof Effect.Send it) {
        sent.add(new Sent(peer, it.to(), it.message()));
      } else if (!(effect instanceof Effect.Probe || effect instanceof Effect.Reconnect)) {
        write(peer, describe(effect));
      }
    }
    detector.checkInvariants();
  }

  private void deliver() {
    while (!sent.isEmpty()) {
      Sent next = sent.remove();
      if (cutLinks.contains(Set.of(next.from(), next.to()))) {
        continue;
      }
      if (unread.containsKey(next.to())) {
        unread.get(next.to()).add(next);
      } else if (!away.contains(next.to())) {
        describeVote(next);
        handle(next.to(), new Input.Received(nowNanos, next.message()));
      }
    }
  }

  private void describeVote(Sent next) {
    if (next.message() instanceof Heartbeat.AskConfirmation it) {
      writeOnce(next.from(), "asks %s whether %s is silent".formatted(next.to(), it.suspect()));
    } else if (next.message() instanceof Heartbeat.Confirmation it) {
      String vote = it.silent() ? "silent" : "not silent";
      writeOnce(next.from(), "answers %s: %s is %s".formatted(next.to(), it.suspect(), vote));
    }
  }

  private void writeOnce(PeerId peer, String text) {
    if (votes.add(peer + " " + text)) {
      write(peer, text);
    }
  }

  private void write(PeerId peer, String text) {
    lines.add("%5.2f s  %s %s".formatted(nowNanos / 1e9, peer, text));
  }

  private static String describe(Effect effect) {
    return switch (effect) {
      case Effect.PeerAlive it ->
          "finds %s up in incarnation %s".formatted(it.peer(), it.incarnation());
      case Effect.PeerSuspected it -> "suspects %s (says %s)".formatted(it.peer(), it.by());
      case Effect.PeerFailed it -> {
        String votes =
            it.confirmedBy().isEmpty() ? "" : ", confirmed by " + names(it.confirmedBy());
        yield "declares %s failed (says %s%s)".formatted(it.peer(), it.by(), votes);
      }
      case Effect.SuspicionRefuted it -> "refutes the suspicion of " + it.by();
      case Effect.FailureRefuted it ->
          "learns that %s declared it failed, and refutes".formatted(it.by());
      case Effect.FalseAccusation it ->
          "notes that %s accused %s falsely".formatted(it.by(), it.accused());
      default -> throw new IllegalArgumentException("unknown effect " + effect);
    };
  }

  private void show(PeerId peer, FailureDetector detector) {
    if (!away.contains(peer)) {
      String unheard = names(detector.unheard().getOrDefault(peer, Set.of()));
      lines.add(
          "%s finds %s%s"
              .formatted(
                  peer,
                  detector.health().entrySet().stream()
                      .map(it -> it.getKey() + " " + it.getValue())
                      .collect(Collectors.joining(", ")),
                  unheard.isEmpty() ? "" : "; does not hear " + unheard));
    }
  }

  private static String names(Collection<PeerId> peers) {
    return new TreeSet<>(peers).stream().map(PeerId::value).collect(Collectors.joining(" "));
  }
}
