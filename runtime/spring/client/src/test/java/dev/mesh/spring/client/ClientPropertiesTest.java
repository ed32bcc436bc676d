package dev.mesh.spring.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.task.HandlerThreads;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

class ClientPropertiesTest {
  private static final Map<String, Object> URL =
      Map.of("MESH_URL", "http://127.0.0.1:7071, http://127.0.0.1:7072");

  @Test
  void readsAllSpellings() {
    ClientProperties all =
        read(
            Map.of(
                "mesh.worker.sessionTimeout", "30s",
                "mesh.capabilities[0]", "gpu",
                "mesh.capabilities[1]", "ssd",
                "mesh.node.grace-period", "0",
                "mesh.tasks.sticky_cancel", "on",
                "mesh.readiness", "false",
                "mesh.keys", "",
                "mesh.http.token", "\uFEFFsecret\n"),
            Map.of(
                "MESH_URL",
                "http://127.0.0.1:7070",
                "MESH_WORKER_NAME",
                "shop",
                "MESH_WORKER_CONCURRENCY",
                "7",
                "MESH_DATA_DIR",
                "only a warning"));

    assertEquals(
        new WorkerOptions(Optional.of("shop"), 7, Set.of("gpu", "ssd"), Duration.ofSeconds(30)),
        all.worker());
    assertEquals(Duration.ZERO, all.grace());
    assertTrue(all.isCancelSticky());
    assertFalse(all.isReadinessTied());
  }

  @Test
  void followsSpringsSwitchForVirtualThreadsUnlessOverridden() {
    String spring = "spring.threads.virtual.enabled";
    assertEquals(HandlerThreads.VIRTUAL, read(Map.of(spring, "true"), URL).threads());
    assertEquals(
        HandlerThreads.PLATFORM,
        read(Map.of(spring, "true", "mesh.tasks.virtual-threads", "false"), URL).threads());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          mesh.url                    | ''              | set mesh.url or MESH_URL
          mesh.url                    | 127.0.0.1:7070  | mesh.url is invalid
          mesh.url                    | ftp://127.0.0.1 | is not the address of a peer
          mesh.keys                   | missing.pem     | cannot use the key file 'missing.pem'
          mesh.http.token             | gehéim          | beyond ASCII
          mesh.worker.name            | my shop         | is not a worker's name
          mesh.worker.concurrency     | 0               | concurrency 0 is not in 1 to
          mesh.worker.concurrency     | many            | mesh.worker.concurrency is invalid
          mesh.worker.session-timeout | 1s              | is not in 2s to 10m
          mesh.capabilities           | gpu,big disk    | no task can ask for 'big disk'
          mesh.node.grace-period      | 2h              | 2h is not in 0s to 1h
          mesh.readiness              | perhaps         | mesh.readiness is invalid
          mesh.data-dir               | data            | has no property mesh.data-dir
          pekko.loglevel              | debug           | has no property pekko.loglevel
          mesh.worker.concurency      | 3               | did you mean 'mesh.worker.concurrency'
          """)
  void refusesWhatCannotWork(String key, String value, String expected) {
    Map<String, Object> properties = new HashMap<>(Map.of("mesh.url", "http://127.0.0.1:7070"));
    properties.put(key, value);

    String message =
        assertThrows(IllegalStateException.class, () -> read(properties, Map.of())).getMessage();

    assertTrue(message.contains(expected), message);
  }

  private static ClientProperties read(
      Map<String, Object> properties, Map<String, Object> variables) {
    ConfigurableEnvironment environment = new AbstractEnvironment() {};
    environment
        .getPropertySources()
        .addLast(
            new SystemEnvironmentPropertySource(
                StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME, variables));
    environment.getPropertySources().addLast(new MapPropertySource("file", properties));
    return ClientProperties.read(environment, Optional.empty());
  }
}
