package dev.mesh.protocols.simulation;

import dev.mesh.protocols.PeerId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * A simulated network that loses, delays, duplicates and reorders messages. Each direction between
 * two peers can be cut separately.
 */
public final class Network<M> {
  /** Receives the messages that arrive. */
  public interface Receiver<M> {
    void receive(PeerId from, PeerId to, M message);
  }

  private record Link(PeerId from, PeerId to) {}

  private final EventQueue events;
  private final SeededRandom draws;
  private final Receiver<M> receiver;
  private final Set<Link> cut = new HashSet<>();
  private final Map<Link, Long> slow = new HashMap<>();
  private int lossPercent;
  private int doublePercent;
  private long maxDelay = 1;

  public Network(EventQueue events, SeededRandom draws, Receiver<M> receiver) {
    this.events = events;
    this.draws = draws;
    this.receiver = receiver;
  }

  public void setFaults(int newLossPercent, int newDoublePercent, long newMaxDelay) {
    lossPercent = newLossPercent;
    doublePercent = newDoublePercent;
    maxDelay = newMaxDelay;
  }

  /** Drops all messages in this direction from now on; the other direction still works. */
  public void cut(PeerId from, PeerId to) {
    cut.add(new Link(from, to));
  }

  public boolean isCut(PeerId from, PeerId to) {
    return cut.contains(new Link(from, to));
  }

  /** Delays all messages in this direction by {@code millis}. */
  public void delay(PeerId from, PeerId to, long millis) {
    slow.put(new Link(from, to), millis);
  }

  /** Reconnects this direction after a {@link #cut}. A delay stays. */
  public void heal(PeerId from, PeerId to) {
    cut.remove(new Link(from, to));
  }

  public void heal() {
    cut.clear();
    slow.clear();
  }

  public void send(PeerId from, PeerId to, M message) {
    int copies = draws.chance(lossPercent) ? 0 : draws.chance(doublePercent) ? 2 : 1;
    long slower = slow.getOrDefault(new Link(from, to), 0L);
    for (int i = 0; i < copies; i++) {
      events.after(slower + draws.between(0, maxDelay), () -> arrive(from, to, message));
    }
  }

  private void arrive(PeerId from, PeerId to, M message) {
    if (!cut.contains(new Link(from, to))) {
      receiver.receive(from, to, message);
    }
  }
}
