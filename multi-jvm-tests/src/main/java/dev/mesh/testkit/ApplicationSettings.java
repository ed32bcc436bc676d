package dev.mesh.testkit;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigValueFactory;
import dev.mesh.cli.node.MeshNode;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The settings that a {@link MeshTest} and its application give to every peer. */
final class ApplicationSettings {
  private static final String EXTENSIONS = "pekko.extensions";

  /** The kit forms the cluster and ends its peers, so it ignores these keys of an application. */
  private static final List<String> IGNORED =
      List.of(
          "mesh.manage-cluster",
          "pekko.remote.artery.bind.port",
          "pekko.cluster.seed-nodes",
          "pekko.cluster.downing-provider-class",
          "pekko.coordinated-shutdown.exit-jvm");

  private ApplicationSettings() {}

  static Config of(MeshTest test) {
    return ConfigFactory.parseString(test.settings())
        .withFallback(read(test.configuration(), IGNORED))
        .withFallback(
            ConfigFactory.parseMap(ApplicationStarter.settings(List.of(test.application()))));
  }

  /** Reads a resource without some of its keys. An empty name gives an empty configuration. */
  static Config read(String resource, List<String> ignored) {
    if (resource.isEmpty()) {
      return ConfigFactory.empty();
    }
    try {
      Config config =
          ConfigFactory.parseResourcesAnySyntax(
              resource, ConfigParseOptions.defaults().setAllowMissing(false));
      for (String path : ignored) {
        config = config.withoutPath(path);
      }
      return config;
    } catch (ConfigException.IO e) {
      throw new IllegalArgumentException(
          "the configuration '%s' cannot be read; name a resource on the test's class path"
              .formatted(resource),
          e);
    }
  }

  /** Adds the {@link ApplicationStarter} to a peer's extensions, if the test has replaced them. */
  static Config withStarter(Config peer) {
    Set<String> extensions =
        new LinkedHashSet<>(MeshNode.configuration(peer).getStringList(EXTENSIONS));
    extensions.add(ApplicationStarter.class.getName());
    return peer.withValue(EXTENSIONS, ConfigValueFactory.fromIterable(extensions));
  }
}
