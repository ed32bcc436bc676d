package dev.mesh.http.wire;

import dev.mesh.http.api.Problem;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.util.ReferenceCountUtil;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's connection. It carries one {@link Exchange} after the other, and always has one
 * deadline for whatever it waits for. Used only on its event loop, unless a method says otherwise.
 */
final class Connection extends ChannelInboundHandlerAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

  /** How long a connection beyond the limit may take to ask for its refusal. */
  private static final Duration SURPLUS_TIMEOUT = Duration.ofSeconds(2);

  final Channel channel;
  final Service service;
  final RequestDecoder decoder;
  final String clientAddress;
  private final Optional<Problem> refusal;
  private final Runnable close = this::close;

  private Exchange exchange; // null between requests
  private boolean isLast;
  private volatile long deadlineNanos;
  private Runnable onDeadline;

  /**
   * Adds the connection to the pipeline of {@code channel}.
   *
   * @param refusal the answer to the first and only request, if the server has no room
   */
  Connection(Channel channel, Service service, Optional<Problem> refusal) {
    this.channel = channel;
    this.service = service;
    this.refusal = refusal;
    this.clientAddress =
        channel.remoteAddress() instanceof InetSocketAddress it
            ? it.getAddress().getHostAddress()
            : "unknown";
    this.decoder = new RequestDecoder(channel);
    this.isLast = refusal.isPresent();
    closeAfter(refusal.isPresent() ? SURPLUS_TIMEOUT : service.limits().idleTimeout());
    channel.pipeline().addLast(new HttpResponseEncoder(), decoder, this);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    try {
      if (message instanceof HttpRequest head) {
        if (exchange == null && channel.isActive()) {
          decoder.pause();
          exchange = new Exchange(this, head);
          exchange.begin(refusal);
        }
      } else if (message instanceof HttpContent piece && exchange != null) {
        exchange.receive(piece);
      }
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  /** Goes on to the next request, after an exchange has ended. */
  void next() {
    exchange = null;
    if (isLast) {
      close();
    } else {
      closeAfter(service.limits().idleTimeout());
      decoder.resume();
    }
  }

  /** Returns whether the connection closes after the current exchange. */
  boolean isLast() {
    return isLast;
  }

  /** Closes the connection after the current exchange, or now if there is none. */
  void closeWhenIdle() {
    isLast = true;
    if (exchange == null) {
      close();
    }
  }

  /** Ends the current exchange with {@code problem}, and then the connection. */
  void interrupt(Problem problem) {
    closeWhenIdle();
    if (exchange != null) {
      exchange.interrupt(problem);
    }
  }

  void onCutOff() {
    if (exchange != null) {
      exchange.onCutOff();
    }
  }

  void close() {
    var _ = channel.close();
  }

  /** Runs {@code action} on the event loop: now if this is the loop's thread. Any thread. */
  void run(Runnable action) {
    if (channel.eventLoop().inEventLoop()) {
      action.run();
    } else if (!channel.eventLoop().isShutdown()) {
      channel.eventLoop().execute(action);
    }
  }

  /** Replaces the deadline. The action runs up to a second late. */
  void after(Duration time, Runnable action) {
    onDeadline = action;
    deadlineNanos = System.nanoTime() + time.toNanos();
  }

  void closeAfter(Duration time) {
    after(time, close);
  }

  /** Runs the action of the deadline if it has passed. Any thread. */
  void checkDeadline(long nowNanos) {
    if (nowNanos - deadlineNanos >= 0) {
      run(() -> {
        if (nowNanos - deadlineNanos >= 0) {
          onDeadline.run();
        }
      });
    }
  }

  /**
   * Handles the end of the client's bytes. The client has usually gone, but may also have closed
   * only its own half of the connection, and still wait for the response.
   */
  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      closeWhenIdle();
      if (exchange != null) {
        exchange.onEndOfInput();
      }
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    if (exchange != null) {
      exchange.onClosed();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    LOG.debug("Closing the connection of {}", channel.remoteAddress(), cause);
    close();
  }
}
