package dev.mesh.peer.join;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SharedSettingsTest {
  private static final Config DEFAULTS = ConfigFactory.defaultReference();
  private static final String SHARDS = "pekko.cluster.sharding.number-of-shards = 7";

  @Test
  void aWitnessTakesOnlySharedKeysAndOnlyTheRoleOfThePeers() {
    Map<String, String> offered = Map.of("mesh.hooks.after-start", "[\"x\"]", "mesh.zone", "\"a\"");
    assertEquals(Set.of(), SharedSettings.parse(offered).entrySet());
    JoinTerms application = terms(SHARDS + ", pekko.cluster.roles = [shop, mesh-peer]");
    Config adopted = AdoptedSettings.of(application).applyTo(DEFAULTS);
    assertEquals(List.of("mesh-peer"), adopted.getStringList("pekko.cluster.roles"));
    assertEquals(Optional.empty(), SharedSettings.findDifferences(adopted, application));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"enforce-on-join = off", "checkers.pekko-cluster-sharding-hash-extractor = \"\""})
  void comparesOnlyWhatPekkoWouldEnforce(String setting) {
    assertTrue(SharedSettings.findDifferences(DEFAULTS, terms(SHARDS)).isPresent());
    Config lenient = config(SharedSettings.CHECK + "." + setting);
    assertEquals(Optional.empty(), SharedSettings.findDifferences(lenient, terms(SHARDS)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "downing-provider-class = shop.Own",
        "failure-detector.implementation-class = shop.Own",
        "split-brain-resolver { active-strategy = lease-majority,"
            + " lease-majority.lease-implementation = shop.Own }"
      })
  void aWitnessNamesWhatItLacks(String setting) {
    String why = AdoptedSettings.findObstacle(terms("pekko.cluster." + setting), DEFAULTS).get();
    assertTrue(why.contains("shop.Own") && why.contains("mesh.zone = witness"), why);
  }

  private static Config config(String settings) {
    return ConfigFactory.parseString(settings).withFallback(DEFAULTS);
  }

  private static JoinTerms terms(String settings) {
    Map<String, String> values = SharedSettings.all(config(settings));
    return new JoinTerms(
        "a:1",
        "shop",
        "mesh",
        Optional.empty(),
        true,
        JoinTerms.Kind.EMBEDDED,
        values,
        Optional.empty());
  }
}
