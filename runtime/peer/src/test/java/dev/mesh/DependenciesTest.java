package dev.mesh;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that an application that embeds the mesh does not inherit the dependencies of standalone
 * peers.
 */
class DependenciesTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "dev.mesh.cli.Main",
        "dev.mesh.http.HttpServer",
        "dev.mesh.protocols.simulation.GossipSimulation",
        "io.micrometer.core.instrument.Meter",
        "io.modelcontextprotocol.spec.McpSchema",
        "org.HdrHistogram.Histogram",
        "org.apache.pekko.http.javadsl.Http",
        "org.bouncycastle.util.IPAddress",
        "picocli.CommandLine",
        "reactor.core.publisher.Mono"
      })
  void theLibraryLacksTheCodeOfLaunchedPeers(String name) {
    assertThrows(ClassNotFoundException.class, () -> Class.forName(name));
  }

  @Test
  void applicationsKeepTheirLoggingConfiguration() {
    assertNull(getClass().getResource("/logback.xml"));
  }
}
