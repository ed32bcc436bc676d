package dev.mesh.groups.link;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.discovery.HostPort;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * The connection to one peer. Buffers messages while the connection is not open. Used only on the
 * event loop.
 */
@SuppressWarnings(
    "FutureReturnValueIgnored") // a listener learns of a closed channel, and writes may be lost
final class Link {
  /**
   * The maximum number of messages that wait for a connection. Without this buffer, the first
   * election of a new mesh would always fail.
   */
  private static final int MAX_WAITING = 64;

  /** Opens a connection, and then calls {@link #onConnected} or {@link #onDisconnected}. */
  @FunctionalInterface
  interface Connector {
    void connect(Link link, String address, int port);
  }

  /** A message, which is encoded when there is a connection. */
  @FunctionalInterface
  interface Frame {
    ByteBuf encode(ByteBufAllocator allocator);
  }

  private enum State {
    /** No address is known, or the last one did not work. */
    UNRESOLVED,
    CONNECTING,
    CONNECTED,
    CLOSED
  }

  private final LinkTransport.Settings settings;
  private final LinkTransport.Host host;
  private final PeerId peer;
  private final Connector connector;
  private final Deque<Frame> waiting = new ArrayDeque<>();
  private State state = State.UNRESOLVED;
  private Optional<Channel> channel = Optional.empty();

  /**
   * When the connection was made, or when its last heartbeat arrived, by {@link System#nanoTime}.
   */
  private long heardNanos;

  /** The address of the current attempt to connect; empty once the peer has answered there. */
  private Optional<HostPort> unanswered = Optional.empty();

  /** Whether something was written since the last flush. */
  private boolean unflushed;

  Link(LinkTransport.Settings settings, LinkTransport.Host host, PeerId peer, Connector connector) {
    this.settings = settings;
    this.host = host;
    this.peer = peer;
    this.connector = connector;
  }

  PeerId peer() {
    return peer;
  }

  boolean isOpen() {
    return state == State.CONNECTED && channel.orElseThrow().isWritable();
  }

  boolean needsAddress() {
    return state == State.UNRESOLVED;
  }

  /**
   * Writes a message without flushing. Without a connection the message waits; if the peer reads
   * too slowly, the message is dropped.
   *
   * @return whether this is the first message since the last flush
   */
  boolean write(Frame message) {
    if (state != State.CONNECTED) {
      if (waiting.size() == MAX_WAITING) {
        waiting.remove(); // the oldest message, which is the least useful one
      }
      waiting.add(message);
      return false;
    }
    Channel connection = channel.orElseThrow();
    if (!connection.isWritable()) {
      return false;
    }
    connection.write(message.encode(connection.alloc()), connection.voidPromise());
    boolean first = !unflushed;
    unflushed = true;
    return first;
  }

  void flush() {
    unflushed = false;
    channel.ifPresent(Channel::flush);
  }

  void connectTo(String address, int port) {
    if (state == State.UNRESOLVED) {
      state = State.CONNECTING;
      unanswered = Optional.of(new HostPort(address, port));
      connector.connect(this, address, port);
    }
  }

  void onConnected(Channel connection) {
    if (state == State.CLOSED) {
      connection.close();
      return;
    }
    state = State.CONNECTED;
    channel = Optional.of(connection);
    heardNanos = System.nanoTime();
    LinkFrames.Hello hello =
        new LinkFrames.Hello(settings.mesh(), settings.self(), host.folderStamp(), peer);
    connection.write(LinkFrames.hello(connection.alloc(), hello), connection.voidPromise());
    for (Frame next; (next = waiting.poll()) != null; ) {
      write(next);
    }
    flush();
  }

  void onHeartbeat() {
    heardNanos = System.nanoTime();
    if (unanswered.isPresent()) {
      unanswered = Optional.empty();
      host.onReached(peer);
    }
  }

  /** Closes the connection if it was silent for the idle time-out. */
  void closeIfSilent() {
    if (System.nanoTime() - heardNanos >= settings.timing().idleTimeout().toNanos()) {
      channel.ifPresent(Channel::close);
    }
  }

  /** Forgets the address, which may be out of date: the connection broke, or was refused. */
  void onDisconnected() {
    channel = Optional.empty();
    unflushed = false;
    if (state != State.CLOSED) {
      state = State.UNRESOLVED;
      unanswered.ifPresent(address -> host.onNotReached(peer, address));
    }
  }

  void close() {
    state = State.CLOSED;
    waiting.clear();
  }
}
