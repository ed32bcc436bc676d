package dev.mesh.security;

import dev.mesh.libraries.NettyLoops;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits the connections that each remote address may open to a peer-to-peer port. A peer needs
 * only a few connections, while a flood of handshakes from an attacker would slow the mesh down.
 * Used only by the thread that accepts the connections.
 */
public final class ConnectionLimiter extends ChannelInboundHandlerAdapter {
  /**
   * The number of connections that an address may open in one burst. Several peers may share an
   * address.
   */
  static final int BURST = 64;

  /** After its burst, an address may open one connection per interval of this length. */
  static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  static final int MAX_OPEN = 256;

  private static final int CLOSE_TIMEOUT_SECONDS = 5;

  /**
   * The maximum number of addresses tracked; beyond this, the least recently seen address is
   * dropped.
   */
  private static final int MAX_ADDRESSES = 10_000;

  /** A token bucket that limits the connections of one address. */
  static final class Allowance {
    private final AtomicInteger open = new AtomicInteger();

    /** The time at which the whole burst is available again. */
    private long fullAtNanos;

    Allowance(long nowNanos) {
      fullAtNanos = nowNanos;
    }

    boolean tryOpen(long nowNanos) {
      long usedNanos = Math.max(0, fullAtNanos - nowNanos) + INTERVAL_NANOS;
      if (usedNanos > BURST * INTERVAL_NANOS || open.get() >= MAX_OPEN) {
        return false;
      }
      fullAtNanos = nowNanos + usedNanos;
      open.incrementAndGet();
      return true;
    }

    /** Records that a connection has closed. May be called on any thread. */
    void closed() {
      open.decrementAndGet();
    }
  }

  private final Map<InetAddress, Allowance> addresses = new LinkedHashMap<>(16, 0.75f, true);

  private ConnectionLimiter() {}

  /**
   * Prepares a server that accepts connections on a dedicated thread, and passes the admitted
   * connections to {@code workers}. The thread ends when the server closes.
   */
  public static ServerBootstrap newServer(EventLoopGroup workers) {
    EventLoopGroup acceptor = NettyLoops.create(1, new DefaultThreadFactory("mesh-accept", true));
    return new ServerBootstrap().group(acceptor, workers).handler(new ConnectionLimiter());
  }

  /** Closes a server from {@link #newServer}, and waits until its port is free again. */
  public static void closeServer(Channel server) {
    server.close().awaitUninterruptibly();
    server
        .eventLoop()
        .terminationFuture()
        .awaitUninterruptibly(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public void channelRead(ChannelHandlerContext server, Object accepted) {
    Channel connection = (Channel) accepted;
    Allowance allowance =
        addresses.computeIfAbsent(
            ((InetSocketAddress) connection.remoteAddress()).getAddress(),
            any -> new Allowance(System.nanoTime()));
    if (addresses.size() > MAX_ADDRESSES) {
      addresses.remove(addresses.keySet().iterator().next());
    }
    if (allowance.tryOpen(System.nanoTime())) {
      connection.closeFuture().addListener(done -> allowance.closed());
      server.fireChannelRead(connection);
    } else {
      connection.unsafe().closeForcibly(); // close() needs a channel with an event loop
    }
  }

  @Override
  @SuppressWarnings("FutureReturnValueIgnored") // closeServer waits for the thread
  public void channelUnregistered(ChannelHandlerContext server) {
    // The JDK frees the port only when the thread selects again or ends. Netty's quiet period would
    // delay both.
    server.executor().parent().shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }
}
