package dev.mesh.protocols.majority;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.simulation.EventQueue;
import dev.mesh.protocols.simulation.Network;
import dev.mesh.protocols.simulation.Network.Shape;
import dev.mesh.protocols.simulation.SeededRandom;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * A model of TCP on links that lose packets or have little bandwidth. A connection loses no message
 * and keeps their order, but stalls while it retransmits, and the pauses double until a packet and
 * its acknowledgement both arrive. Replication keeps a narrow link busy, and a full queue drops
 * packets. Times are milliseconds.
 */
final class BadLinks {
  private static final long MIN_PAUSE = 200;
  private static final long MAX_PAUSE = 120_000;
  private static final long MAX_QUEUE = 250;
  private static final long MESSAGE_BYTES = 400;
  private static final long LOAD_INTERVAL = 100;

  /** The streams between replicas replace a connection that has stalled for this long. */
  private static final long STREAM_IDLE_TIMEOUT = 2_000;

  private record Direction(PeerId from, PeerId to) {}

  private record Key(Direction direction, boolean isStream) {}

  /** A connection, with the times of the last packet that it has planned. */
  private static final class Connection {
    long leavesAt;
    long arrivesAt;
    long acknowledgedAt;
  }

  private final EventQueue time;
  private final SeededRandom draws;
  private final Network<?> network;
  private final Set<Direction> bad = new LinkedHashSet<>();
  private final Map<Key, Connection> connections = new HashMap<>();

  BadLinks(EventQueue time, SeededRandom draws, Network<?> network) {
    this.time = time;
    this.draws = draws;
    this.network = network;
    load();
  }

  /** Shapes one direction. A delay alone does not make it bad. */
  void setShape(PeerId from, PeerId to, Shape shape) {
    network.setShape(from, to, shape);
    if (shape.lossPercent() > 0 || shape.bytesPerSecond() > 0) {
      bad.add(new Direction(from, to));
    } else {
      bad.remove(new Direction(from, to));
    }
  }

  void mend() {
    bad.clear();
    connections.clear();
  }

  /** Returns whether packets or their acknowledgements are lost or wait between two peers. */
  boolean isBad(PeerId one, PeerId other) {
    return bad.contains(new Direction(one, other)) || bad.contains(new Direction(other, one));
  }

  /** Aborts the connection of remoting, and loses what it has not delivered. */
  void replace(PeerId from, PeerId to) {
    connections.remove(new Key(new Direction(from, to), false));
  }

  void replaceAllOf(PeerId peer) {
    connections.keySet().removeIf(it -> it.direction().from().equals(peer));
    connections.keySet().removeIf(it -> it.direction().to().equals(peer));
  }

  /** Sends a message by remoting, or on the stream between replicas. */
  void send(PeerId from, PeerId to, boolean isStream, Runnable delivery) {
    Key key = new Key(new Direction(from, to), isStream);
    Connection old = connections.get(key);
    if (old == null || (isStream && time.now() > old.leavesAt + STREAM_IDLE_TIMEOUT)) {
      connections.put(key, new Connection());
    }
    Connection connection = connections.get(key);
    if (connection.leavesAt <= time.now()) { // otherwise, the message joins a packet that waits
      plan(connection, from, to);
    }
    time.after(
        connection.arrivesAt - time.now(),
        () -> {
          if (connections.get(key) == connection) {
            delivery.run();
          }
        });
  }

  private void plan(Connection connection, PeerId from, PeerId to) {
    long delay = network.shape(from, to).delayMillis();
    long pause = MIN_PAUSE + delay + network.shape(to, from).delayMillis();
    connection.leavesAt = Math.max(time.now(), connection.acknowledgedAt);
    long at = connection.leavesAt;
    long arrival = Long.MAX_VALUE;
    for (boolean isFirst = true; ; isFirst = false) {
      if (!isLost(from, to, isFirst)) {
        arrival = Math.min(arrival, at + delay);
        if (!isLost(to, from, isFirst)) {
          break;
        }
      }
      at += pause;
      pause = Math.min(MAX_PAUSE, 2 * pause);
    }
    arrival += network.occupy(from, to, MESSAGE_BYTES);
    connection.arrivesAt = Math.max(connection.arrivesAt, arrival);
    connection.acknowledgedAt = at;
  }

  /** Draws the fate of a packet. A retransmission finds a narrow link full one time in three. */
  private boolean isLost(PeerId from, PeerId to, boolean isSentNow) {
    Shape shape = network.shape(from, to);
    boolean isFull =
        isSentNow
            ? network.queuedMillis(from, to) > MAX_QUEUE
            : shape.bytesPerSecond() > 0 && draws.chance(33);
    return isFull || draws.chance(shape.lossPercent());
  }

  /** Offers each narrow link about as many bytes of replication as it can carry. */
  private void load() {
    for (Direction it : bad) {
      long capacity = network.shape(it.from(), it.to()).bytesPerSecond() * LOAD_INTERVAL / 1000;
      if (network.queuedMillis(it.from(), it.to()) <= MAX_QUEUE) {
        network.occupy(it.from(), it.to(), draws.between(0, 2 * capacity));
      }
    }
    time.after(LOAD_INTERVAL, this::load);
  }
}
