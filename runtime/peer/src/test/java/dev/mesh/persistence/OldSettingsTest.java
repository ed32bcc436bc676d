package dev.mesh.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import dev.mesh.peer.settings.MeshSettings;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class OldSettingsTest {
  @ParameterizedTest
  @CsvSource({
    "work.allow-exec, on, tasks.exec.allow, '[\"*\"]'",
    "work.slots, 3, tasks.slots, 3",
    "work.execution-log, runs, tasks.execution-log, runs",
    "tasks.max-bytes, 2 MiB, tasks.max-open-bytes, 2048 KiB",
    "replication.link.port, 7700, replication.link-port, 7700",
    "replication.steward.max-moves, 5, replication.max-moves, 5",
    "replication.steward.replace-after, 1m, replication.replace-after, PT60S",
    "replication.raft.election-timeout-min, 2s, replication.election-timeout, 2000ms",
    "replication.raft.lease-reads, on, replication.lease-reads, true",
  })
  void givesARenamedKeyTheEffectOfItsReplacement(
      String old, String oldValue, String now, String newValue) {
    String oldLine = "mesh.%s = %s\n".formatted(old, oldValue);
    String newLine = "mesh.%s = %s\n".formatted(now, newValue);
    assertEquals(settings(newLine), settings(oldLine));
    assertEquals(settings(newLine), settings(oldLine + newLine));
    assertFalse(settings("").equals(settings(oldLine)));
    assertEquals(
        List.of("String: 1: mesh.%s is deprecated; use mesh.%s".formatted(old, now)),
        warnings(oldLine));
  }

  @Test
  void renamesAKeyOfAPlugin() {
    Config root = config("mesh.persistence.replicated.query.refresh-max = 3s");
    assertEquals(
        Duration.ofSeconds(3),
        ReplicatedSettings.refreshInterval(root.getConfig("mesh.persistence.replicated.query")));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "mesh { work.allow-exec = off, tasks.exec.allow = [wc] }",
        "mesh { work.allow-exec = on, tasks.exec.allow = [wc] }",
        "mesh { work.allow-exec = on, tasks.exec.allow = [] }"
      })
  void refusesAnOldAndANewKeyThatDiffer(String text) {
    String message = assertThrows(ConfigException.class, () -> settings(text)).getMessage();
    assertTrue(message.contains("but its replacement mesh.tasks.exec.allow is ["), message);
    assertTrue(message.endsWith("remove mesh.work.allow-exec"), message);
  }

  @Test
  void allowsNoProgramUnlessTheOldKeyIsOn() {
    assertEquals(List.of(), settings("mesh.work.allow-exec = off").tasks().exec().allowed());
    assertThrows(ConfigException.class, () -> settings("mesh.work.allow-exec = maybe"));
  }

  @Test
  void warnsOfAKeyWithoutEffect() {
    assertEquals(settings(""), settings("mesh.auction.timeout = 1s"));
    assertEquals(
        List.of("String: 1: mesh.auction.timeout = 1s has no effect any more; remove it"),
        warnings("mesh.auction.timeout = 1s"));
    assertEquals(List.of(), warnings(""));
  }

  @ParameterizedTest
  @ValueSource(strings = {"mesh.work.allow-exe", "mesh.auction.colour", "mesh.http.tokn"})
  void stillRefusesUnknownKeysInOldSections(String key) {
    String message = assertThrows(ConfigException.class, () -> settings(key + " = 1")).getMessage();
    assertTrue(message.contains("there is no setting " + key), message);
  }

  @ParameterizedTest
  @CsvSource({
    "lease-margin = 100ms, true",
    "lease-margin = 200ms, false",
    "election-timeout-min = 300ms, false",
    "'election-timeout-min = 3s, lease-margin = 400ms', true"
  })
  void neverReadsByLeaseWithASmallerMargin(String raft, boolean isOn) {
    Config once =
        OldSettings.translate(
            config("mesh.replication.raft { lease-reads = on, %s }".formatted(raft)));
    assertEquals(isOn, once.getBoolean("mesh.replication.lease-reads"));
    assertEquals(once, OldSettings.translate(once));
  }

  @ParameterizedTest
  @CsvSource({
    "max-open = 1000, 2400000",
    "'max-open = 1000, ledgers = 16', 4800000",
    "max-open = 1, 1048576",
    "'max-open = 20000, max-bytes = 2 MiB', 2097152"
  })
  void turnsTheLimitOfOpenTasksIntoBytes(String tasks, long bytes) {
    Config once = OldSettings.translate(config("mesh.tasks { %s }".formatted(tasks)));
    assertEquals(bytes, MeshSettings.of(once).tasks().ledger().maxOpenBytes());
  }

  private static List<String> warnings(String text) {
    return OldSettings.of(config(text)).warnings().stream().map(SettingWarning::text).toList();
  }

  private static MeshSettings settings(String text) {
    return MeshSettings.of(config(text));
  }

  private static Config config(String text) {
    return ConfigFactory.parseString(text).withFallback(ConfigFactory.defaultReference()).resolve();
  }
}
