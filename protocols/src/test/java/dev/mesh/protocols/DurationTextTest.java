package dev.mesh.protocols;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DurationTextTest {
  @ParameterizedTest
  @CsvSource({
    "500ms, PT0.5S",
    "20s, PT20S",
    "5m, PT5M",
    "1m30s, PT1M30S",
    "1d2h3m4s5ms, PT26H3M4.005S",
    "PT1.5S, PT1.5S",
    "1.5s, PT1.5S",
    "0.0001s, PT0.001S",
    "2592000000ms, P30D",
    "pt5s, PT5S",
    "P1D, PT24H",
    "0s, PT0S",
  })
  void readsShortFormsAndIso8601(String text, Duration expected) {
    assertEquals(Optional.of(expected), DurationText.parse(text));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "soon",
        "20",
        "s",
        "20 s",
        "-5s",
        "PT-5S",
        "5s!",
        "1.s",
        "9999999999999999999d"
      })
  void refusesOtherTexts(String text) {
    assertEquals(Optional.empty(), DurationText.parse(text));
  }

  @Test
  void readsAnyNumberOfPartsWithoutRecursion() {
    assertEquals(
        Optional.of(Duration.ofSeconds(500_000)), DurationText.parse("1s".repeat(500_000)));
    assertEquals(Optional.empty(), DurationText.parse("1s".repeat(500_000) + "1"));
  }

  @Test
  void refusesASumThatOverflows() {
    assertEquals(Optional.empty(), DurationText.parse("999999999d".repeat(110_000)));
  }
}
