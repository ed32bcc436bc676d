package dev.mesh.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PatienceTest {
  @ParameterizedTest
  @CsvSource({"'', 1", "1, 1", "2.5, 2.5", "10, 10"})
  void readsAFactor(String text, double factor) {
    assertEquals(factor, Patience.parseFactor(text));
  }

  @ParameterizedTest
  @ValueSource(strings = {"0.9", "-2", "2,5", "slow", "NaN", "Infinity"})
  void namesTheVariableAndItsWrongValue(String text) {
    String message =
        assertThrows(IllegalArgumentException.class, () -> Patience.parseFactor(text)).getMessage();
    assertTrue(message.startsWith("MESH_TEST_TIME_FACTOR is '" + text + "'"), message);
  }

  @Test
  void actorSystemsFollowTheFactor() {
    ActorTestKit kit = ActorTestKit.create();
    try {
      assertEquals(Patience.FACTOR, kit.testKitSettings().TestTimeFactor());
      assertEquals(
          Patience.SOON,
          kit.system().settings().config().getDuration("pekko.logger-startup-timeout"));
    } finally {
      kit.shutdownTestKit();
    }
  }
}
