package dev.mesh.spring;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.Mesh;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

@Tag("lane2")
class FatalErrorTest {
  @Test
  void anErrorOnTheDispatcherEndsOnlyThePeer(@TempDir Path folder) {
    try (ConfigurableApplicationContext context =
        new SpringApplicationBuilder(MeshAutoConfiguration.class)
            .properties("mesh.data-dir=" + folder, "pekko.remote.artery.canonical.port=0")
            .run()) {
      Mesh mesh = context.getBean(Mesh.class).ready().toCompletableFuture().join();
      mesh.memory("config")
          .watch("")
          .runForeach(
              change -> {
                throw new NoClassDefFoundError("some/Library");
              },
              mesh.system());

      HealthIndicator health = context.getBean(HealthIndicator.class);
      await()
          .atMost(scaledSeconds(120))
          .until(() -> health.health().getStatus(), Status.DOWN::equals);
      assertTrue(context.isActive());
    }
  }
}
