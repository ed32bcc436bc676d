package dev.mesh.spring;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.peer.settings.UnusedSettings;
import dev.mesh.persistence.FileTrees;
import dev.mesh.persistence.OldSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.core.env.ConfigurableEnvironment;

/** The bean behind {@link AutoConfigureTestMesh}. It owns the folder, and outlives the peer. */
final class TemporaryMesh implements DisposableBean {
  private static final String ORIGIN = "@AutoConfigureTestMesh";
  private static final String ALONE =
      """
      mesh { seeds = [], expect = 1, manage-cluster = on, node.leave-on-stop = off }
      mesh.replication { link-port = 0, advertised-link-port = 0 }
      pekko.cluster.seed-nodes = []
      pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
      pekko.remote.artery.bind { hostname = "", port = "" }
      """;

  private final Path folder;

  TemporaryMesh() throws IOException {
    folder = Files.createTempDirectory("mesh-test-");
  }

  /** Returns the application's configuration, without all that another peer could share. */
  Config toConfig(ConfigurableEnvironment environment, ClassLoader loader) {
    Config own = setting("mesh.data-dir", folder.toString());
    Config config =
        MeshProperties.toConfig(
            own.withFallback(ConfigFactory.parseString(ALONE)), environment, loader);
    return OldSettings.isSetByUser(OldSettings.translate(config), UnusedSettings.HTTP_PORT)
        ? setting(UnusedSettings.HTTP_PORT, 0).withFallback(config)
        : config;
  }

  private static Config setting(String key, Object value) {
    return ConfigFactory.parseMap(Map.of(key, value), ORIGIN);
  }

  @Override
  public void destroy() throws IOException {
    FileTrees.delete(folder);
  }
}
