package dev.mesh.cli.bench.load;

import dev.mesh.protocols.Bytes;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;

/**
 * A thin TCP server through which the benchmark's client reaches a peer.
 *
 * <p>A request is a length (4 bytes), a request number (8 bytes) and a body of that length. A
 * response is the request number and the service's answer (8 bytes each). If the request fails,
 * {@link #FAILED} replaces the service's answer. The request number {@link #SYNCS} asks for the
 * number of fsyncs that this peer has done.
 */
public final class BenchServer {
  public static final long FAILED = -1;

  /** The answer of a peer that has done nothing, because the role to measure is at another peer. */
  public static final long MOVED = -2;

  public static final long SYNCS = -1;
  public static final int REQUEST_HEADER = Integer.BYTES + Long.BYTES;
  public static final int ANSWER = 2 * Long.BYTES;

  /** Carries out a request. */
  @FunctionalInterface
  public interface Service {
    /** Completes with a number above 0, {@link #FAILED} or {@link #MOVED}. */
    CompletionStage<Long> handle(Bytes body);
  }

  private final Service service;
  private final LongSupplier syncs;
  private final Channel server;

  /** Listens on a free port of the loopback interface; {@code loop} runs the connections. */
  public BenchServer(EventLoopGroup loop, Service service, LongSupplier syncs) {
    this.service = service;
    this.syncs = syncs;
    server =
        new ServerBootstrap()
            .group(loop)
            .channel(NioServerSocketChannel.class)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childHandler(
                new ChannelInitializer<SocketChannel>() {
                  @Override
                  protected void initChannel(SocketChannel channel) {
                    channel.pipeline().addLast(new Client());
                  }
                })
            .bind("127.0.0.1", 0)
            .syncUninterruptibly()
            .channel();
  }

  public int port() {
    return ((InetSocketAddress) server.localAddress()).getPort();
  }

  /** One connection. Answers produced in the same iteration of the event loop are sent together. */
  private final class Client extends ByteToMessageDecoder {
    private boolean flushScheduled;

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
      while (in.readableBytes() >= REQUEST_HEADER) {
        int length = in.getInt(in.readerIndex());
        if (in.readableBytes() < REQUEST_HEADER + length) {
          return;
        }
        in.skipBytes(Integer.BYTES);
        long number = in.readLong();
        if (number == SYNCS) {
          answer(context, number, syncs.getAsLong());
        } else {
          byte[] body = new byte[length];
          in.readBytes(body);
          handle(context, number, Bytes.wrap(body));
        }
      }
    }

    private void handle(ChannelHandlerContext context, long number, Bytes body) {
      service
          .handle(body)
          .whenComplete((result, failure) -> {
            long answer = failure == null ? result : FAILED;
            if (context.executor().inEventLoop()) {
              answer(context, number, answer);
            } else {
              context.executor().execute(() -> answer(context, number, answer));
            }
          });
    }

    @SuppressWarnings("FutureReturnValueIgnored") // a client that has disconnected needs no answer
    private void answer(ChannelHandlerContext context, long number, long result) {
      ByteBuf answer = context.alloc().buffer(ANSWER);
      context.write(answer.writeLong(number).writeLong(result), context.voidPromise());
      if (!flushScheduled) {
        flushScheduled = true;
        context.executor().execute(() -> flush(context));
      }
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored")
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      context.close(); // the client has closed its load while answers were under way
    }

    private void flush(ChannelHandlerContext context) {
      flushScheduled = false;
      context.flush();
    }
  }
}
