package dev.mesh.libraries;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RepeatedWarningsTest {
  private long nowNanos;
  private final RepeatedWarnings warnings = new RepeatedWarnings(() -> nowNanos);

  @Test
  void logsARepetitionOnceInEachPeriodWithItsCount() {
    assertEquals(1, IntStream.range(0, 3_900).filter(i -> isLogged("no disk")).count());
    assertTrue(isLogged("no network"));
    nowNanos += RepeatedWarnings.PERIOD.toNanos();
    String counted = warnings.admit("no disk").orElseThrow();
    assertEquals("no disk (and 3899 more like this since the last one)", counted);
    assertEquals(Optional.of(counted), warnings.admit(counted), "a second filter keeps the line");
    nowNanos += RepeatedWarnings.PERIOD.toNanos();
    assertEquals(Optional.of("no disk"), warnings.admit("no disk"));
  }

  @Test
  void logsOnlySomeTextsThatDifferInANumber() {
    long logged = IntStream.range(0, 100).filter(i -> isLogged("took " + i + " ms")).count();
    assertEquals(RepeatedWarnings.MAX_TEXTS, logged);
  }

  @Test
  void forgetsTheOldestKind() {
    IntStream.rangeClosed(0, RepeatedWarnings.MAX_KINDS).forEach(i -> isLogged("x".repeat(i + 1)));
    assertTrue(isLogged("x"));
  }

  private boolean isLogged(String text) {
    return warnings.admit(text).isPresent();
  }
}
