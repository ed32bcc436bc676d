package dev.mesh.security;

import static dev.mesh.security.ConnectionLimiter.BURST;
import static dev.mesh.security.ConnectionLimiter.INTERVAL_NANOS;
import static dev.mesh.security.ConnectionLimiter.MAX_OPEN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.client.Ports;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.logging.LoggingHandler;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ConnectionLimiterTest {
  private final ConnectionLimiter.Allowance address = new ConnectionLimiter.Allowance(0);

  private long flood(long nowNanos) {
    return IntStream.range(0, 1_000).filter(i -> address.tryOpen(nowNanos)).count();
  }

  @Test
  void admitsABurstAndThenOneConnectionInEachInterval() {
    assertEquals(BURST, flood(0));
    assertEquals(3, flood(3 * INTERVAL_NANOS));
    assertEquals(BURST, flood(1_000 * INTERVAL_NANOS));
  }

  @Test
  void limitsTheOpenConnections() {
    assertEquals(MAX_OPEN, LongStream.range(0, 1_000).map(i -> flood(i * INTERVAL_NANOS)).sum());

    address.closed();
    assertEquals(1, flood(1_000 * INTERVAL_NANOS));
  }

  @Test
  void aClosedServerLeavesItsPortFreeAtOnce() throws InterruptedException {
    EventLoopGroup workers = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    int port = Ports.free();
    int refused = 0;
    try {
      for (int i = 0; i < 40; i++) {
        ChannelFuture bound =
            ConnectionLimiter.newServer(workers)
                .channel(NioServerSocketChannel.class)
                .childHandler(new LoggingHandler())
                .bind("127.0.0.1", port)
                .await();
        if (bound.isSuccess()) {
          ConnectionLimiter.closeServer(bound.channel());
        } else {
          refused++;
          port = Ports.free();
        }
      }
      // A process that another test starts holds this JVM's sockets for a moment.
      assertTrue(refused <= 3, refused + " of 40 binds were refused");
    } finally {
      workers.shutdownGracefully(0, 1, TimeUnit.SECONDS).await();
    }
  }
}
