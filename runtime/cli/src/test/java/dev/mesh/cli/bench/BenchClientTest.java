package dev.mesh.cli.bench;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.cli.bench.load.BenchClient;
import dev.mesh.cli.bench.load.BenchServer;
import dev.mesh.cli.bench.load.Counted;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class BenchClientTest {
  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final AtomicLong counter = new AtomicLong();

  @AfterEach
  void close() {
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
  }

  /** Loads three servers until they have acknowledged this many commands. */
  private Counted load(long commands, IntToLongFunction answerOfServer) {
    List<Integer> ports =
        IntStream.range(0, 3)
            .mapToObj(server ->
                new BenchServer(
                        loop,
                        body ->
                            CompletableFuture.completedStage(answerOfServer.applyAsLong(server)),
                        () -> 0)
                    .port())
            .toList();
    try (BenchClient client = new BenchClient(ports, 16, 8)) {
      AtomicReference<Counted> sum = new AtomicReference<>(client.take());
      await()
          .until(() -> sum.accumulateAndGet(client.take(), Counted::plus).operations() >= commands);
      return sum.get();
    }
  }

  @Test
  void followsTheLeaderWithoutErrorsAndCountsEachCommandOnce() {
    Counted counted =
        load(
            1000,
            server ->
                counter.get() < 1000 && server == counter.get() / 100 * 2 % 3
                    ? counter.incrementAndGet()
                    : BenchServer.MOVED);
    assertEquals(0, counted.errors());
    assertEquals(1000, counted.operations());
  }

  @Test
  void stillCountsFailedCommands() {
    assertEquals(
        5, load(100, server -> counter.incrementAndGet() <= 5 ? BenchServer.FAILED : 1).errors());
  }
}
