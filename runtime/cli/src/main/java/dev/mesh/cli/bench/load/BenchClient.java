package dev.mesh.cli.bench.load;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;

/**
 * Sends commands to a {@link BenchServer} in a closed loop over one connection: each answer
 * triggers the next command. Used by one thread. Only the connection's event loop accesses the
 * counters.
 */
public final class BenchClient implements BenchLoad {
  private final EventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("bench-client", true), NioIoHandler.newFactory());
  private final byte[] payload;
  private final long[] sentAt;
  private final IntSupplier port;
  private final Tally tally;
  private final Channel channel;
  private long lastCounter;

  /**
   * Connects and keeps {@code outstanding} commands in flight from then on.
   *
   * @param port the supplier of the {@link BenchServer}'s port; it is called again after errors
   */
  public BenchClient(IntSupplier port, int outstanding, int payloadBytes) {
    this.port = port;
    int serving = port.getAsInt();
    tally = new Tally(); // the wait for the port is not part of the load
    payload = new byte[payloadBytes];
    sentAt = new long[outstanding];
    channel =
        new Bootstrap()
            .group(loop)
            .channel(NioSocketChannel.class)
            .option(ChannelOption.TCP_NODELAY, true)
            .handler(new Loop())
            .connect("127.0.0.1", serving)
            .syncUninterruptibly()
            .channel();
  }

  private final class Loop extends ByteToMessageDecoder {
    @Override
    public void channelActive(ChannelHandlerContext context) {
      for (int number = 0; number < sentAt.length; number++) {
        send(context, number, System.nanoTime());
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
      long now = System.nanoTime();
      if (counter == BenchServer.FAILED) {
        tally.addError();
      } else {
        tally.addOperation(now - sentAt[number]);
        lastCounter = Math.max(lastCounter, counter);
      }
      send(context, number, now);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // a failed send shows up as a missing answer
    private void send(ChannelHandlerContext context, int number, long now) {
      sentAt[number] = now;
      ByteBuf request = context.alloc().buffer(BenchServer.REQUEST_HEADER + payload.length);
      request.writeInt(payload.length).writeLong(number).writeBytes(payload);
      context.write(request, context.voidPromise());
    }
  }

  @Override
  public Counted take() {
    return channel.eventLoop().submit(() -> tally.take(lastCounter)).syncUninterruptibly().getNow();
  }

  @Override
  public BenchLoad recover() {
    close();
    return new BenchClient(port, sentAt.length, payload.length);
  }

  @Override
  public void close() {
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
  }
}
