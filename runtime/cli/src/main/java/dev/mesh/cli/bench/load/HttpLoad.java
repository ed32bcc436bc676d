package dev.mesh.cli.bench.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.cli.client.Pause;
import dev.mesh.failures.Failures;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;

/**
 * HTTP clients that each follow an {@link HttpScript} over a keep-alive connection. After a
 * failure, a client pauses and connects again. The {@link Pace} says when a free client goes on.
 *
 * <p>The clients share the processors with the peers, so they all run on one Netty event loop. Only
 * that loop accesses their state.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failure on a connection ends in Client.fail
public final class HttpLoad implements BenchLoad {
  private static final long RETRY_MILLIS = 100;
  private static final long POLL_MILLIS = 10;
  private static final int CHECKS_PER_DEADLINE = 20;
  private static final int MAX_ANSWER_BYTES = 1 << 20;
  private static final int QUOTED_BYTES = 300;

  private final EventLoopGroup group =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("bench-client", true), NioIoHandler.newFactory());
  private final EventLoop loop = group.next();
  private final Tally tally = new Tally();
  private final Optional<SSLContext> tls;
  private final Duration deadline;
  private final List<Client> clients;
  private final List<URI> peers;
  private final Pace pace;
  private final Queue<Client> free = new ArrayDeque<>();
  private Optional<URI> avoided = Optional.empty();
  private boolean isWaitingForStart;
  private boolean isDraining;
  private volatile Optional<String> firstFailure = Optional.empty();
  private volatile boolean closed;

  /**
   * Starts a client for each script, and spreads the clients evenly over the peers.
   *
   * @param deadline the time for a connection, and for each whole answer
   */
  public HttpLoad(
      List<URI> peers, Optional<SSLContext> tls, List<HttpScript> scripts, Duration deadline) {
    this(peers, tls, scripts, deadline, OptionalDouble.empty());
  }

  /** Starts clients that together begin operations at a fixed rate, if there is one. */
  public HttpLoad(
      List<URI> peers,
      Optional<SSLContext> tls,
      List<HttpScript> scripts,
      Duration deadline,
      OptionalDouble perSecond) {
    this.tls = tls;
    this.deadline = deadline;
    this.peers = List.copyOf(peers);
    this.pace = new Pace(perSecond, System.nanoTime());
    clients =
        IntStream.range(0, scripts.size()).mapToObj(i -> new Client(i, scripts.get(i))).toList();
    loop.execute(() -> clients.forEach(this::release));
    long period = deadline.toNanos() / CHECKS_PER_DEADLINE;
    loop.scheduleWithFixedDelay(
        () -> clients.forEach(Client::checkDeadline), period, period, TimeUnit.NANOSECONDS);
  }

  private void release(Client client) {
    free.add(client);
    beginDue();
  }

  private void beginDue() {
    while (!free.isEmpty() && !isWaitingForStart && !isDraining && !closed) {
      long now = System.nanoTime();
      long planned = pace.nextNanos(now);
      if (planned - now > 0) {
        isWaitingForStart = true;
        loop.schedule(this::endWait, planned - now, TimeUnit.NANOSECONDS);
      } else {
        pace.advance();
        free.remove().begin(planned);
      }
    }
  }

  private void endWait() {
    isWaitingForStart = false;
    beginDue();
  }

  /**
   * Sends new operations to the other peers, like a load balancer, and waits until this peer has
   * answered the earlier ones. The peer that was avoided before gets its clients back.
   */
  public void avoid(URI peer) {
    loop.execute(() -> avoided = Optional.of(peer));
    awaitNoRequest(peer::equals);
  }

  /** Begins no more operations, and waits for the end of the others. */
  public void drain() {
    loop.execute(() -> isDraining = true);
    awaitNoRequest(any -> true);
  }

  /** Ends, because each request has a deadline. */
  private void awaitNoRequest(Predicate<URI> isPeer) {
    while (loop.submit(() -> clients.stream().anyMatch(it -> it.isBusy && isPeer.test(it.peer)))
        .syncUninterruptibly()
        .getNow()) {
      Pause.millis(POLL_MILLIS);
    }
  }

  /** Describes the first request that has failed since the start. */
  public Optional<String> firstFailure() {
    return firstFailure;
  }

  @Override
  public Counted take() {
    return loop.submit(() -> tally.take(0)).syncUninterruptibly().getNow();
  }

  @Override
  public void close() {
    closed = true;
    group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
  }

  private final class Client {
    private final int number;
    private final HttpScript script;
    private URI peer;
    private Channel channel; // null without a connection
    private HttpScript.Request request;
    private boolean isBusy;
    private long operationBeganNanos;
    private long sentAtNanos;

    Client(int number, HttpScript script) {
      this.number = number;
      this.peer = peers.get(number % peers.size());
      this.script = script;
    }

    void begin(long plannedNanos) {
      isBusy = true;
      request = script.next();
      operationBeganNanos = plannedNanos;
      URI chosen = choosePeer();
      if (channel != null && chosen.equals(peer)) {
        send();
      } else {
        disconnect();
        peer = chosen;
        connect();
      }
    }

    private URI choosePeer() {
      int own = number % peers.size();
      if (!avoided.equals(Optional.of(peers.get(own)))) {
        return peers.get(own);
      }
      return peers.get((own + 1 + number / peers.size() % (peers.size() - 1)) % peers.size());
    }

    private void disconnect() {
      Channel old = channel;
      channel = null;
      if (old != null) {
        old.close();
      }
    }

    private void connect() {
      sentAtNanos = System.nanoTime();
      ChannelFuture connecting =
          new Bootstrap()
              .group(loop)
              .channel(NioSocketChannel.class)
              .handler(
                  new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel opened) {
                      addHandlers(opened);
                    }
                  })
              .connect(peer.getHost(), peer.getPort());
      channel = connecting.channel();
      connecting.addListener(done -> {
        if (done.isSuccess()) {
          send();
        } else {
          fail(connecting.channel(), Failures.describe(done.cause()));
        }
      });
    }

    private void addHandlers(Channel opened) {
      if (tls.isPresent()) {
        SSLEngine engine = tls.get().createSSLEngine(peer.getHost(), peer.getPort());
        engine.setUseClientMode(true);
        SslHandler handler = new SslHandler(engine);
        handler.setHandshakeTimeoutMillis(deadline.toMillis());
        opened.pipeline().addLast(handler);
      }
      opened
          .pipeline()
          .addLast(
              new HttpClientCodec(), new HttpObjectAggregator(MAX_ANSWER_BYTES), new Answers());
    }

    private void send() {
      ByteBuf body = Unpooled.wrappedBuffer(request.body().getBytes(UTF_8));
      FullHttpRequest message =
          new DefaultFullHttpRequest(
              HttpVersion.HTTP_1_1, request.method(), request.target(), body);
      message
          .headers()
          .set(HttpHeaderNames.HOST, peer.getAuthority())
          .set(HttpHeaderNames.CONTENT_TYPE, HttpHeaderValues.APPLICATION_JSON)
          .setInt(HttpHeaderNames.CONTENT_LENGTH, body.readableBytes());
      sentAtNanos = System.nanoTime();
      channel.writeAndFlush(message, channel.voidPromise());
    }

    private void handleAnswer(int status, byte[] body) {
      try {
        if (status != request.expectedStatus()) {
          throw new IOException("the status is " + status);
        }
        if (script.accept(body)) {
          tally.addOperation(System.nanoTime() - operationBeganNanos);
          isBusy = false;
          release(this);
          return;
        }
      } catch (IOException e) {
        String quoted = new String(body, 0, Math.min(body.length, QUOTED_BYTES), UTF_8);
        fail(channel, e.getMessage() + "; the answer begins with " + quoted);
        return;
      }
      request = script.next();
      send();
    }

    void checkDeadline() {
      if (isBusy && System.nanoTime() - sentAtNanos > deadline.toNanos()) {
        fail(channel, "no whole answer within " + deadline.toMillis() + " ms");
      }
    }

    /** Counts one error for a connection, however many of its events report the failure. */
    private void fail(Channel failed, String why) {
      if (closed || !failed.equals(channel)) {
        return;
      }
      disconnect();
      if (!isBusy) {
        return; // a peer may close an idle connection
      }
      isBusy = false;
      tally.addError();
      if (firstFailure.isEmpty()) {
        firstFailure =
            Optional.of("%s %s%s: %s".formatted(request.method(), peer, request.target(), why));
      }
      loop.schedule(() -> release(this), RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }

    private final class Answers extends SimpleChannelInboundHandler<FullHttpResponse> {
      @Override
      protected void channelRead0(ChannelHandlerContext context, FullHttpResponse answer) {
        if (answer.decoderResult().isFailure()) {
          fail(context.channel(), Failures.describe(answer.decoderResult().cause()));
        } else if (context.channel().equals(channel)) {
          handleAnswer(answer.status().code(), ByteBufUtil.getBytes(answer.content()));
        }
      }

      @Override
      public void channelInactive(ChannelHandlerContext context) {
        fail(context.channel(), "the peer closed the connection");
      }

      @Override
      public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        fail(context.channel(), Failures.describe(cause));
      }
    }
  }
}
