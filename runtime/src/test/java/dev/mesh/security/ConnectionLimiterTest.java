package dev.mesh.security;

import static dev.mesh.security.ConnectionLimiter.BURST;
import static dev.mesh.security.ConnectionLimiter.INTERVAL_NANOS;
import static dev.mesh.security.ConnectionLimiter.MAX_OPEN;
import static org.junit.jupiter.api.Assertions.assertEquals;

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
}
