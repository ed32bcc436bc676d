package dev.mesh.peer.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.peer.settings.UnusedSettings.Http;
import dev.mesh.peer.settings.UnusedSettings.Situation;
import dev.mesh.persistence.SettingWarning;
import dev.mesh.protocols.PeerId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UnusedSettingsTest {
  private static final PeerId SELF = PeerId.of("peer", 1);

  /** The defaults, without the system properties of the build. */
  private static final Config DEFAULTS = ConfigFactory.parseResources("reference.conf").resolve();

  private static final Map<String, Situation> PEERS =
      Map.of(
          "launched", new Situation(Http.SERVED, false, SELF, Optional.empty()),
          "member", new Situation(Http.SERVED, false, SELF, Optional.of(3)),
          "served", new Situation(Http.SERVED, false, SELF, Optional.empty()),
          "no port", new Situation(Http.NO_PORT, false, SELF, Optional.empty()),
          "no module", new Situation(Http.NO_MODULE, false, SELF, Optional.empty()),
          "own store", new Situation(Http.NO_PORT, true, SELF, Optional.empty()));

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          no module | http.port = 7070                   | dev.mesh:mesh-server
          no port   | http.max-body = 3 MiB              | set mesh.http.port
          no port   | http.max-wait = 2s                 | set mesh.http.port
          no port   | security.insecure = on             | set mesh.http.port
          own store | store.max-log = 9 MiB              | opened the store
          member    | expect = 5                         | founded, with 3; set it to 0
          member    | peer-name = other                  | use the name 'peer'
          launched  | node.leave-timeout = 9s            | mesh.node.leave-on-stop
          launched  | hooks.timeout = 9s                 | no hook
          launched  | tasks.readable-folders = [a]       | mesh.security.keys
          launched  | tasks.exec.timeout = 9s            | mesh.tasks.exec.allow
          launched  | pbft.bind-host = a                 | mesh.pbft.trust-list
          launched  | tasks.retry-backoff-min = 1m       | retry-backoff-max
          launched  | heartbeat.dispatcher.tpye = a      | mean mesh.heartbeat.dispatcher.type?
          launched  | persistence.replicated.query.refresh-intervall = 1s | query.refresh-interval?
          """)
  void namesTheValueAndTheRemedy(String peer, String setting, String remedy) {
    List<String> warnings = warnings(peer, setting);
    assertEquals(1, warnings.size(), warnings::toString);
    assertTrue(warnings.get(0).contains("mesh." + setting + " has no effect"), warnings::toString);
    assertTrue(warnings.get(0).contains(remedy), warnings::toString);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          no port  | http.host = "127.0.0.1", node.leave-on-stop = false, hooks.after-job = []
          served   | http.max-body = 2 MiB, hooks { after-job = [a], timeout = 9s }
          member   | expect = 3
          member   | expect = 0
          no port  | node { leave-on-stop = on, leave-timeout = 9s }
          launched | tasks.exec { allow = [a], timeout = 9s }
          launched | replication.dispatcher.thread-pool-executor.keep-alive-time = 9s
          launched | persistence.local.journal { recovery-event-timeout = 9s, event-adapters.a = b }
          """)
  void saysNothingOfDefaultsAndOfSettingsInUse(String peer, String settings) {
    assertEquals(List.of(), warnings(peer, settings));
  }

  @Test
  void namesEachTaskSettingOfAWitnessOnce() {
    List<String> warnings =
        warnings("launched", "zone = witness, tasks { slots = 2, exec.timeout = 9s }");
    assertEquals(2, warnings.size(), warnings::toString);
    assertTrue(warnings.stream().allMatch(it -> it.contains("a witness runs no tasks")));
  }

  @Test
  void hidesSecrets() {
    List<String> warnings =
        warnings("no port", "http.token = xyz, tasks.notify.secret = xyz, hooks.after-job = [xyz]");
    assertEquals(3, warnings.size(), warnings::toString);
    assertFalse(warnings.toString().contains("xyz"), warnings::toString);
  }

  @Test
  void warnsOfAMisspeltSystemProperty() {
    Config property = ConfigFactory.parseMap(Map.of("mesh.tasks.slot", 3), "system properties");
    assertEquals(
        List.of(
            new SettingWarning(
                "system properties: mesh.tasks.slot = 3 has no effect, because there is no such"
                    + " setting; did you mean mesh.tasks.slots?")),
        UnknownKeys.check(property.withFallback(DEFAULTS)));
  }

  private static List<String> warnings(String peer, String settings) {
    Config config = ConfigFactory.parseString("mesh { " + settings + " }").withFallback(DEFAULTS);
    return Stream.of(UnknownKeys.check(config), UnusedSettings.find(config, PEERS.get(peer)))
        .flatMap(List::stream)
        .map(SettingWarning::text)
        .toList();
  }
}
