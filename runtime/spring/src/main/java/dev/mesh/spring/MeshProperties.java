package dev.mesh.spring;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.MeshBuilder;
import dev.mesh.peer.settings.ApplicationConfig;
import dev.mesh.peer.settings.UnusedSettings;
import dev.mesh.persistence.OldSettings;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;

/** Turns Spring's properties below {@code mesh} and {@code pekko} into a peer's configuration. */
final class MeshProperties {
  private static final String ORIGIN = "@AutoConfigureTestMesh";
  private static final String ALONE =
      """
      mesh { seeds = [], expect = 1, manage-cluster = on, node.leave-on-stop = off }
      mesh.replication { link-port = 0, advertised-link-port = 0 }
      pekko.cluster.seed-nodes = []
      pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
      pekko.remote.artery.bind { hostname = "", port = "" }
      """;

  private MeshProperties() {}

  /** Ranks the properties first, then {@code application.conf}, then a launched peer's file. */
  static Config toConfig(ConfigurableEnvironment environment, ClassLoader loader) {
    return toConfig(ConfigFactory.empty(), environment, loader);
  }

  /** Returns the application's configuration, without all that another peer could share. */
  static Config toTestConfig(Path folder, ConfigurableEnvironment environment, ClassLoader loader) {
    Config own = testSetting("mesh.data-dir", folder.toString());
    Config config =
        toConfig(own.withFallback(ConfigFactory.parseString(ALONE)), environment, loader);
    return OldSettings.isSetByUser(OldSettings.translate(config), UnusedSettings.HTTP_PORT)
        ? testSetting(UnusedSettings.HTTP_PORT, 0).withFallback(config)
        : config;
  }

  /**
   * Returns the configuration of the peer for a test of the client starter. It leaves out {@code
   * application.properties}, whose keys a peer would refuse.
   */
  static Config toServingConfig(Path folder, int httpPort) {
    return MeshBuilder.complete(
        testSetting("mesh.data-dir", folder.toString())
            .withFallback(testSetting(UnusedSettings.HTTP_PORT, httpPort))
            .withFallback(ConfigFactory.parseString(ALONE)),
        MeshProperties.class.getClassLoader());
  }

  private static Config testSetting(String key, Object value) {
    return ConfigFactory.parseMap(Map.of(key, value), ORIGIN);
  }

  /** Ranks {@code overrides} above all other sources. */
  private static Config toConfig(
      Config overrides, ConfigurableEnvironment environment, ClassLoader loader) {
    Config reference = ConfigFactory.defaultReferenceUnresolved(loader);
    Config own = ConfigFactory.defaultOverrides().withFallback(ApplicationConfig.load(loader));
    for (var it : read(environment, reference.resolve()).entrySet()) {
      Config one = ConfigFactory.parseMap(Map.of(it.getKey(), it.getValue()), "Spring properties");
      own = one.withFallback(own);
    }
    return MeshBuilder.complete(
        overrides.withFallback(own).withFallback(threadsOf(environment)), loader);
  }

  private static Config threadsOf(ConfigurableEnvironment environment) {
    return MeshLifecycle.usesVirtualThreads(environment)
        ? ConfigFactory.parseMap(Map.of("mesh.tasks.virtual-threads", true), "Spring properties")
        : ConfigFactory.empty();
  }

  /** Reads known keys in all of Spring's spellings, and others as written: the peer checks them. */
  private static Map<String, Object> read(ConfigurableEnvironment environment, Config reference) {
    Binder binder = Binder.get(environment);
    Map<String, Object> values = new TreeMap<>();
    Set<String> known = new HashSet<>();
    for (var it : reference.entrySet()) {
      String key = it.getKey();
      if (isOurs(key) && ConfigurationPropertyName.isValid(key)) {
        known.add(plain(key));
        boolean isList = it.getValue() instanceof List;
        Bindable<?> type = isList ? Bindable.listOf(String.class) : Bindable.of(String.class);
        binder.bind(key, type).ifBound(value -> values.put(key, value));
      }
    }
    for (var source : environment.getPropertySources()) {
      if (source instanceof EnumerablePropertySource<?> all) {
        Stream.of(all.getPropertyNames())
            .filter(it -> isOurs(it) && !known.contains(plain(it)))
            .forEach(it -> values.put(withDots(it), environment.getProperty(it, "")));
      }
    }
    return values;
  }

  private static boolean isOurs(String key) {
    return key.startsWith("mesh.") || key.startsWith("pekko.");
  }

  private static String withDots(String key) {
    return key.replaceAll("\\[(\\d+)]", ".$1");
  }

  private static String plain(String key) {
    return key.replaceAll("[-_]|\\[\\d+]$", "").toLowerCase(Locale.ROOT);
  }
}
