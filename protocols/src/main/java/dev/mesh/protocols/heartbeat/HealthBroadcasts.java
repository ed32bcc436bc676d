package dev.mesh.protocols.heartbeat;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The latest {@link HealthUpdate} on each peer, and the progress of broadcasting it. Updates are
 * piggybacked on pings and pongs; the updates sent least often go first (SWIM, Das et al. 2002,
 * §4.1). This peer sends each update {@link HeartbeatSettings#retransmissions} times.
 *
 * <p>Each message also repeats one of the current accusations, chosen round-robin, for peers that
 * have missed it. A message to an accused peer carries the accusation against that peer first (the
 * buddy system of Lifeguard, Dadgar et al. 2017, §IV.C).
 *
 * <p>Holds at most one update for each peer of the mesh.
 */
final class HealthBroadcasts {
  private final TreeMap<PeerId, HealthUpdate> latest = new TreeMap<>();

  /** The updates in {@link #latest} that say {@code SUSPECT} or {@code FAILED}. */
  private final TreeMap<PeerId, HealthUpdate> accusations = new TreeMap<>();

  /** How often the latest update on a peer was sent, while it is being broadcast. */
  private final Map<PeerId, Integer> timesSent = new HashMap<>();

  private int retransmissions = 1;
  private PeerId lastRepeated = new PeerId("0");

  /** Forgets all peers that are not in {@code rings}. */
  void updatePeers(ObserverRings rings, int newRetransmissions) {
    latest.keySet().removeIf(peer -> !rings.contains(peer));
    accusations.keySet().removeIf(peer -> !rings.contains(peer));
    timesSent.keySet().removeIf(peer -> !rings.contains(peer));
    retransmissions = newRetransmissions;
  }

  Optional<HealthUpdate> latest(PeerId peer) {
    return Optional.ofNullable(latest.get(peer));
  }

  boolean is(PeerId peer, Health health) {
    HealthUpdate update = latest.get(peer);
    return update != null && update.health() == health;
  }

  boolean isAccused(PeerId peer) {
    return accusations.containsKey(peer);
  }

  /**
   * Returns whether a failure is being broadcast. Such news must not wait for the next interval.
   */
  boolean hasUrgentNews() {
    return timesSent.keySet().stream().anyMatch(peer -> is(peer, Health.FAILED));
  }

  Map<PeerId, Health> health() {
    Map<PeerId, Health> health = new TreeMap<>();
    latest.forEach((peer, update) -> health.put(peer, update.health()));
    return health;
  }

  /** Stores the latest update on a peer, without a broadcast. */
  void put(HealthUpdate update) {
    latest.put(update.peer(), update);
    timesSent.remove(update.peer());
    if (update.health() == Health.UP) {
      accusations.remove(update.peer());
    } else {
      accusations.put(update.peer(), update);
    }
  }

  /** Starts to broadcast the latest update on {@code peer}. */
  void broadcast(PeerId peer) {
    timesSent.put(peer, 0);
  }

  /**
   * Broadcasts the latest update again if {@code received} shows that the sender has missed that
   * update.
   */
  void correct(HealthUpdate received) {
    HealthUpdate known = latest.get(received.peer());
    if (known != null && received.health() != Health.UP && known.overrides(received)) {
      timesSent.putIfAbsent(received.peer(), 0);
    }
  }

  /** Returns the updates for the next message to {@code receiver}, and counts them as sent. */
  List<HealthUpdate> takeFor(PeerId receiver) {
    Set<HealthUpdate> taken = new LinkedHashSet<>();
    if (accusations.containsKey(receiver)) {
      taken.add(accusations.get(receiver));
    }
    for (PeerId peer : leastSent(Heartbeat.MAX_UPDATES - 2)) {
      taken.add(latest.get(peer));
      if (timesSent.merge(peer, 1, Integer::sum) >= retransmissions) {
        timesSent.remove(peer);
      }
    }
    Map.Entry<PeerId, HealthUpdate> next = accusations.higherEntry(lastRepeated);
    next = next == null ? accusations.firstEntry() : next;
    if (next != null) {
      lastRepeated = next.getKey();
      taken.add(next.getValue());
    }
    return List.copyOf(taken);
  }

  private List<PeerId> leastSent(int count) {
    List<PeerId> waiting = new ArrayList<>(timesSent.keySet());
    waiting.sort(Comparator.<PeerId>comparingInt(timesSent::get).thenComparing(peer -> peer));
    return waiting.subList(0, Math.min(count, waiting.size()));
  }
}
