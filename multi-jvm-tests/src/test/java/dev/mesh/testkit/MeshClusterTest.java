package dev.mesh.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.peer.settings.UnusedSettings;
import dev.mesh.peer.settings.UnusedSettings.Http;
import dev.mesh.peer.settings.UnusedSettings.Situation;
import dev.mesh.protocols.PeerId;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MeshClusterTest {
  private static final Situation NEW_PEER =
      new Situation(Http.SERVED, false, PeerId.of("p0", 1), Optional.empty());

  @MeshTest
  private interface Plain {}

  @MeshTest(peers = 4, pbft = true)
  private interface WithPbft {}

  @MeshTest(configuration = "none.conf")
  private interface Misspelled {}

  @Test
  void refusesAMissingConfiguration() {
    MeshTest test = Misspelled.class.getAnnotation(MeshTest.class);
    assertEquals(
        "the configuration 'none.conf' cannot be read; name a resource on the test's class path",
        assertThrows(IllegalArgumentException.class, () -> new MeshCluster("any", test))
            .getMessage());
  }

  @ParameterizedTest
  @ValueSource(classes = {Plain.class, WithPbft.class})
  void givesAPeerNoSettingThatItWouldWarnOf(Class<?> test) {
    MeshCluster cluster = new MeshCluster("MeshClusterTest", test.getAnnotation(MeshTest.class));
    try {
      Config defaults = ConfigFactory.parseResources("reference.conf").resolve();
      Config settings = cluster.settings(0).withFallback(defaults);
      assertEquals(List.of(), UnusedSettings.find(settings, NEW_PEER));
    } finally {
      cluster.destroy();
    }
  }
}
