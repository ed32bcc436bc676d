package dev.mesh.cli.bench.load;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Sends commands to a {@link BenchServer} in a closed loop over one connection: each answer
 * triggers the next command. When a server answers {@link BenchServer#MOVED}, the client waits for
 * the other answers and continues at the next server. The time that this takes counts as latency.
 * Used by one thread. Only the event loop accesses the counters.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed send shows up as a missing answer
public final class BenchClient implements BenchLoad {
  /** The pause before the next server, so that the search does not load an election. */
  private static final long MOVE_PAUSE_MILLIS = 5;

  /** The start of a command that was not sent yet. */
  private static final long NOT_SENT = Long.MIN_VALUE;

  private final EventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("bench-client", true), NioIoHandler.newFactory());
  private final List<Integer> ports;
  private final byte[] payload;
  private final long[] sentAt;
  private final Tally tally = new Tally();
  private long lastCounter;

  /**
   * Connects to the first port, and keeps {@code outstanding} commands in flight from then on.
   *
   * @param ports the ports of the {@link BenchServer}s, which the client tries in turn
   */
  public BenchClient(List<Integer> ports, int outstanding, int payloadBytes) {
    this.ports = List.copyOf(ports);
    payload = new byte[payloadBytes];
    sentAt = new long[outstanding];
    Arrays.fill(sentAt, NOT_SENT);
    connect(0).syncUninterruptibly();
  }

  private ChannelFuture connect(int server) {
    return new Bootstrap()
        .group(loop)
        .channel(NioSocketChannel.class)
        .option(ChannelOption.TCP_NODELAY, true)
        .handler(new Loop(server))
        .connect("127.0.0.1", ports.get(server));
  }

  /** Continues at the server after this one. A server that refuses the connection is an error. */
  private void moveOn(int server) {
    int next = (server + 1) % ports.size();
    Runnable attempt =
        () ->
            connect(next)
                .addListener(done -> {
                  if (!done.isSuccess()) {
                    tally.addError();
                    moveOn(next);
                  }
                });
    if (!loop.isShuttingDown()) {
      loop.schedule(attempt, MOVE_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private final class Loop extends ByteToMessageDecoder {
    private final int server;

    /** The number of commands that wait for the next server. */
    private int waiting;

    Loop(int server) {
      this.server = server;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
      for (int number = 0; number < sentAt.length; number++) {
        send(context, number, sentAt[number] == NOT_SENT ? System.nanoTime() : sentAt[number]);
      }
      context.flush();
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
      boolean answered = false;
      while (in.readableBytes() >= BenchServer.ANSWER) {
        handleAnswer(context, (int) in.readLong(), in.readLong());
        answered = true;
      }
      if (answered) {
        context.flush();
      }
    }

    private void handleAnswer(ChannelHandlerContext context, int number, long counter) {
      if (counter == BenchServer.MOVED) {
        holdBack(context);
        return;
      }
      long now = System.nanoTime();
      if (counter == BenchServer.FAILED) {
        tally.addError();
      } else {
        tally.addOperation(now - sentAt[number]);
        lastCounter = Math.max(lastCounter, counter);
      }
      if (waiting == 0) {
        send(context, number, now);
      } else {
        sentAt[number] = NOT_SENT;
        holdBack(context);
      }
    }

    private void holdBack(ChannelHandlerContext context) {
      if (++waiting == sentAt.length) {
        context.close();
        moveOn(server);
      }
    }

    private void send(ChannelHandlerContext context, int number, long beganNanos) {
      sentAt[number] = beganNanos;
      ByteBuf request = context.alloc().buffer(BenchServer.REQUEST_HEADER + payload.length);
      request.writeInt(payload.length).writeLong(number).writeBytes(payload);
      context.write(request, context.voidPromise());
    }
  }

  @Override
  public Counted take() {
    return loop.submit(() -> tally.take(lastCounter)).syncUninterruptibly().getNow();
  }

  @Override
  public void close() {
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
  }
}
