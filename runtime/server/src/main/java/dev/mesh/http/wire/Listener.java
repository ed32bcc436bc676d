package dev.mesh.http.wire;

import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Response;
import dev.mesh.libraries.NettyLoops;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Accepts connections, and passes each request to a handler. Thread-safe. */
public final class Listener {
  private static final Logger LOG = LoggerFactory.getLogger(Listener.class);

  /** How long running requests may continue after {@link #stop}. */
  private static final Duration REQUEST_GRACE = Duration.ofMillis(400);

  /** How long after {@link #stop} the last responses may take to reach their clients. */
  private static final Duration RESPONSE_GRACE = Duration.ofSeconds(2);

  /** How many connections beyond the limit are accepted, for a refusal or a probe. Others wait. */
  private static final int MAX_SURPLUS = 32;

  private static final int PROCESSORS_PER_THREAD = 4;
  private static final int MAX_THREADS = 8;

  private final Service service;
  private final Optional<Supplier<SSLEngine>> tls;
  private final EventLoopGroup loops;
  private final Set<Connection> connections = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean isStopping = new AtomicBoolean();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final Channel socket;
  private final InetSocketAddress address;

  /**
   * Starts to listen.
   *
   * @param tls creates the TLS engine of a connection; empty for plain HTTP
   * @param handler answers a request; it runs on an event loop, and must not block
   * @param isProbe says which requests are answered even at the limit of connections
   * @param isEventSource says which requests get an empty stream in place of a temporary error
   * @throws IOException if the address cannot be bound
   */
  public Listener(
      InetSocketAddress address,
      Optional<Supplier<SSLEngine>> tls,
      Limits limits,
      Function<Exchange, CompletionStage<Response>> handler,
      Predicate<Exchange> isProbe,
      Predicate<Exchange> isEventSource)
      throws IOException {
    this.service = Service.of(handler, isProbe, isEventSource, limits);
    this.tls = tls;
    int threads = Runtime.getRuntime().availableProcessors() / PROCESSORS_PER_THREAD;
    this.loops =
        NettyLoops.create(
            Math.max(1, Math.min(threads, MAX_THREADS)),
            new DefaultThreadFactory("mesh-http", true, Thread.NORM_PRIORITY));
    ChannelFuture bound = bootstrap().bind(address).awaitUninterruptibly();
    if (!bound.isSuccess()) {
      shutDown();
      throw new IOException(bound.cause().getMessage(), bound.cause());
    }
    this.socket = bound.channel();
    this.address = (InetSocketAddress) socket.localAddress();
    loops.terminationFuture().addListener(it -> ended.complete(null));
    var _ = loops.scheduleWithFixedDelay(this::checkDeadlines, 1, 1, TimeUnit.SECONDS);
  }

  private ServerBootstrap bootstrap() {
    return new ServerBootstrap()
        .group(loops)
        .channel(NioServerSocketChannel.class)
        .option(ChannelOption.SO_BACKLOG, Limits.MAX_CONNECTIONS)
        .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
        .childHandler(
            new ChannelInitializer<>() {
              @Override
              protected void initChannel(Channel channel) {
                accept(channel);
              }
            });
  }

  private void accept(Channel channel) {
    tls.ifPresent(engines -> channel.pipeline().addLast(new SslHandler(engines.get())));
    Connection connection = new Connection(channel, service, refusal());
    connections.add(connection);
    updateAccepting(channel.parent());
    channel.closeFuture().addListener(it -> onClosed(connection));
    if (isStopping.get()) {
      connection.close();
    }
  }

  private Optional<Problem> refusal() {
    int limit = service.limits().connections();
    return connections.size() < limit
        ? Optional.empty()
        : Optional.of(
            new Problem(
                429,
                "too-much",
                "%d connections are open at this peer; close one, or use another peer"
                    .formatted(limit)));
  }

  private void onClosed(Connection connection) {
    connections.remove(connection);
    updateAccepting(connection.channel.parent());
    if (isStopping.get() && connections.isEmpty()) {
      shutDown();
    }
  }

  private synchronized void updateAccepting(Channel server) {
    if (!isStopping.get()) {
      int limit = service.limits().connections() + MAX_SURPLUS;
      server.config().setAutoRead(connections.size() < limit);
    }
  }

  private void checkDeadlines() {
    long nowNanos = System.nanoTime();
    connections.forEach(connection -> connection.checkDeadline(nowNanos));
  }

  /** Tests the condition once a second. While it holds, long reads are sent to other peers. */
  public void releaseLongReadsWhile(BooleanSupplier isCutOff) {
    Runnable check =
        () -> {
          try {
            if (!connections.isEmpty() && isCutOff.getAsBoolean()) {
              forEach(Connection::onCutOff);
            }
          } catch (RuntimeException e) { // it would cancel all later checks
            LOG.warn("Cannot tell whether this peer is cut off", e);
          }
        };
    var _ = loops.scheduleWithFixedDelay(check, 1, 1, TimeUnit.SECONDS);
  }

  public InetSocketAddress address() {
    return address;
  }

  /** Returns a stage that completes when the listener's threads have ended. */
  public CompletionStage<Void> ended() {
    return ended;
  }

  /**
   * Refuses new requests, and ends when all requests are answered. A request that still runs after
   * 0.4 seconds is answered with {@code interruption}.
   */
  public CompletionStage<Void> stop(Problem interruption) {
    if (!isStopping.getAndSet(true)) {
      try {
        after(REQUEST_GRACE, () -> forEach(connection -> connection.interrupt(interruption)));
        after(RESPONSE_GRACE, this::shutDown);
        socket.eventLoop().execute(() -> socket.close().addListener(closed -> closeIdle()));
      } catch (RejectedExecutionException e) {
        shutDown(); // the last connection has closed meanwhile, and that has ended the threads
      }
    }
    return ended;
  }

  private void closeIdle() {
    forEach(Connection::closeWhenIdle);
    if (connections.isEmpty()) {
      shutDown();
    }
  }

  private void forEach(Consumer<Connection> action) {
    connections.forEach(connection -> connection.run(() -> action.accept(connection)));
  }

  private void after(Duration delay, Runnable action) {
    var _ = loops.schedule(action, delay.toMillis(), TimeUnit.MILLISECONDS);
  }

  private void shutDown() {
    var _ = loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }
}
