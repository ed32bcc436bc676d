package dev.mesh.protocols;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BackoffTest {
  @Test
  void doublesThePauseUpToTheLimit() {
    Backoff backoff = new Backoff(Duration.ofMillis(50), Duration.ofMillis(300));
    assertEquals(
        List.of(0L, 50L, 100L, 200L, 300L, 300L),
        IntStream.range(0, 6).mapToObj(failures -> backoff.after(failures).toMillis()).toList());
  }

  @Test
  void neverOverflows() {
    Backoff backoff = new Backoff(Duration.ofDays(365), Duration.ofDays(366));
    assertEquals(Duration.ofDays(366), backoff.after(Long.MAX_VALUE));
  }
}
