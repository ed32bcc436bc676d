package dev.mesh.protocols.simulation;

import dev.mesh.protocols.PeerId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * A simulated network that loses, delays, duplicates and reorders messages. Each direction between
 * two peers can be cut separately, and can have a {@link Shape} of its own.
 */
public final class Network<M> {
  /** Receives the messages that arrive. */
  public interface Receiver<M> {
    void receive(PeerId from, PeerId to, M message);
  }

  /**
   * The delay, bandwidth and loss of one direction, on top of the faults of the whole network.
   *
   * @param bytesPerSecond 0 for no limit
   */
  public record Shape(long delayMillis, long bytesPerSecond, int lossPercent) {
    public static final Shape PERFECT = new Shape(0, 0, 0);
  }

  private record Link(PeerId from, PeerId to) {}

  private final EventQueue events;
  private final SeededRandom draws;
  private final Receiver<M> receiver;
  private final Set<Link> cut = new HashSet<>();
  private final Map<Link, Shape> shapes = new HashMap<>();

  /** When each direction with a limited bandwidth will have sent all that waits for it. */
  private final Map<Link, Long> freeAtMicros = new HashMap<>();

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
    Shape before = shape(from, to);
    setShape(from, to, new Shape(millis, before.bytesPerSecond(), before.lossPercent()));
  }

  /** Gives this direction a shape, until {@link #heal()}. Messages under way keep their times. */
  public void setShape(PeerId from, PeerId to, Shape shape) {
    shapes.put(new Link(from, to), shape);
  }

  public Shape shape(PeerId from, PeerId to) {
    return shapes.getOrDefault(new Link(from, to), Shape.PERFECT);
  }

  /**
   * Returns how long a message that is sent now waits for earlier ones. The queue has no bound: a
   * sender that models a full buffer asks here first.
   */
  public long queuedMillis(PeerId from, PeerId to) {
    return Math.max(0, freeAtMicros.getOrDefault(new Link(from, to), 0L) / 1000 - events.now());
  }

  /** Reconnects this direction after a {@link #cut}. Its shape stays. */
  public void heal(PeerId from, PeerId to) {
    cut.remove(new Link(from, to));
  }

  public void heal() {
    cut.clear();
    shapes.clear();
    freeAtMicros.clear();
  }

  /** Sends a message that takes no bandwidth of its own. */
  public void send(PeerId from, PeerId to, M message) {
    send(from, to, message, 0);
  }

  /** Sends a message of this size. A message that is lost takes its bandwidth, too. */
  public void send(PeerId from, PeerId to, M message, long bytes) {
    int copies = draws.chance(lossPercent) ? 0 : draws.chance(doublePercent) ? 2 : 1;
    Shape shape = shape(from, to);
    long millis = occupy(from, to, bytes) + shape.delayMillis();
    if (shape.lossPercent() > 0 && draws.chance(shape.lossPercent())) {
      return;
    }
    for (int i = 0; i < copies; i++) {
      events.after(millis + draws.between(0, maxDelay), () -> arrive(from, to, message));
    }
  }

  /** Takes bandwidth in this direction, and returns the milliseconds until the last byte leaves. */
  public long occupy(PeerId from, PeerId to, long bytes) {
    long rate = shape(from, to).bytesPerSecond();
    if (rate == 0) {
      return 0;
    }
    Link link = new Link(from, to);
    long startMicros = Math.max(events.now() * 1000, freeAtMicros.getOrDefault(link, 0L));
    freeAtMicros.put(link, startMicros + bytes * 1_000_000 / rate);
    return queuedMillis(from, to);
  }

  private void arrive(PeerId from, PeerId to, M message) {
    if (!cut.contains(new Link(from, to))) {
      receiver.receive(from, to, message);
    }
  }
}
