package dev.mesh.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import dev.mesh.peer.settings.MeshSettings;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

class MeshPropertiesTest {
  @Test
  void readsSpringsSpellingsListsAndPlaceholders() {
    Config config =
        read(
            Map.of(
                "MESH_DATA_DIR", "/data", "MESH_SEEDS", "127.0.0.1:1,127.0.0.1:2", "MESH_URL", "x"),
            Map.of(
                "mesh.data-dir", "overridden",
                "mesh.peerName", "${name}",
                "name", "shop",
                "mesh.capabilities[0]", "gpu",
                "mesh.capabilities[1]", "ssd",
                "pekko.own.list[0]", "a"));
    assertEquals("/data", config.getString("mesh.data-dir"));
    assertEquals(List.of("127.0.0.1:1", "127.0.0.1:2"), MeshSettings.of(config).seeds());
    assertEquals("shop", config.getString("mesh.peer-name"));
    assertEquals(List.of("gpu", "ssd"), config.getStringList("mesh.capabilities"));
    assertEquals(List.of("a"), config.getStringList("pekko.own.list"));
    assertFalse(config.hasPath("mesh.url"));
  }

  @Test
  void thePeerRefusesAMisspeltProperty() {
    Config config = read(Map.of(), Map.of("mesh.expekt", "3"));
    String message =
        assertThrows(ConfigException.class, () -> MeshSettings.of(config)).getMessage();
    assertTrue(message.contains("did you mean mesh.expect?"), message);
  }

  @Test
  void seedsOnOtherMachinesNeedThisPeersAddress() {
    Map<String, Object> seeds = Map.of("mesh.seeds", "shop-0:7600");
    String message = assertThrows(ConfigException.class, () -> read(Map.of(), seeds)).getMessage();
    assertTrue(message.contains("set pekko.remote.artery.canonical.hostname"), message);
    Config config = read(Map.of("PEKKO_REMOTE_ARTERY_CANONICAL_HOSTNAME", "shop-1"), seeds);
    assertEquals("shop-1", config.getString("pekko.remote.artery.canonical.hostname"));
  }

  @Test
  void followsSpringsSwitchForVirtualThreads() {
    String key = "mesh.tasks.virtual-threads";
    Map<String, Object> on = Map.of("SPRING_THREADS_VIRTUAL_ENABLED", "true");
    assertTrue(read(on, Map.of()).getBoolean(key));
    assertFalse(read(on, Map.of(key, "false")).getBoolean(key));
    assertFalse(read(Map.of(), Map.of()).getBoolean(key));
  }

  private Config read(Map<String, Object> variables, Map<String, Object> file) {
    StandardEnvironment environment = new StandardEnvironment();
    String name = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
    environment
        .getPropertySources()
        .replace(name, new SystemEnvironmentPropertySource(name, variables));
    environment.getPropertySources().addLast(new MapPropertySource("file", file));
    return MeshProperties.toConfig(environment, getClass().getClassLoader());
  }
}
