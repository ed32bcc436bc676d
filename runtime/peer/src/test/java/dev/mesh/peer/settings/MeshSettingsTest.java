package dev.mesh.peer.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MeshSettingsTest {
  @Test
  void acceptsTheDefaults() {
    assertEquals(Duration.ofSeconds(3), settings("").protocols().heartbeat().interval());
  }

  @ParameterizedTest
  @CsvSource({
    "mesh.name, two words",
    "mesh.seeds.0, no-port",
    "mesh.expect, 10",
    "mesh.discovery.contact-timeout, 1ms",
    "mesh.partition.read-only-after, 6m",
    "mesh.heartbeat.timeout, 2s",
    "mesh.gossip.interval, 2m",
    "mesh.reputation.distrust-below, 2",
    "mesh.memory.max-watches, -1",
    "mesh.replication.call-timeout, 0s",
    "mesh.tasks.retention, -1s",
    "mesh.tasks.slots, 100000",
    "mesh.tasks.retry-backoff-min, -1ms",
    "mesh.persistence.replicated.retry-timeout, 0s",
    "mesh.persistence.replicated.snapshot-store.max-snapshot, 0",
    "mesh.persistence.replicated.query.refresh-interval, 1ms",
  })
  void refusesAValueOutOfBoundsAndNamesItsKey(String key, String value) {
    var refused = assertThrows(ConfigException.class, () -> settings(key + " = \"" + value + "\""));
    String named = key.replace(".0", "");
    assertTrue(refused.getMessage().contains(named), refused.getMessage());
  }

  @ParameterizedTest
  @CsvSource({
    "mesh.heartbeat.intervall, did you mean mesh.heartbeat.interval?",
    "mesh.colour,              reference.conf lists them all",
  })
  void refusesUnknownKeysOfItsOwnSection(String key, String remedy) {
    String message =
        assertThrows(ConfigException.class, () -> settings(key + " = 1s")).getMessage();
    assertTrue(message.contains(key) && message.contains(remedy), message);
  }

  @ParameterizedTest
  @CsvSource({
    "app.mesh.colour, 1",
    "mesh.persistence.replicated.journal.recovery-event-timeout, 20s",
    "mesh.persistence.local.replay-dispatcher.fork-join-executor.parallelism-max, 2",
  })
  void acceptsKeysThatBelongToPekkoOrTheApplication(String key, String value) {
    settings(key + " = " + value);
  }

  @Test
  void acceptsDurationsInIso8601() {
    assertEquals(
        Duration.ofSeconds(5),
        settings("mesh.heartbeat.interval = PT5S").protocols().heartbeat().interval());
  }

  private static MeshSettings settings(String overrides) {
    Config config =
        ConfigFactory.parseString(overrides)
            .withFallback(ConfigFactory.defaultReference())
            .resolve();
    return MeshSettings.of(config);
  }
}
