package dev.mesh.spring;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.MeshBuilder;
import dev.mesh.task.HandlerThreads;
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
  private MeshProperties() {}

  /** Ranks the properties first, then {@code application.conf}, then a launched peer's file. */
  static Config toConfig(ConfigurableEnvironment environment, ClassLoader loader) {
    return toConfig(ConfigFactory.empty(), environment, loader);
  }

  /** Ranks {@code overrides} above all other sources. */
  static Config toConfig(
      Config overrides, ConfigurableEnvironment environment, ClassLoader loader) {
    Config reference = ConfigFactory.defaultReferenceUnresolved(loader);
    Config own =
        ConfigFactory.defaultOverrides().withFallback(ConfigFactory.defaultApplication(loader));
    for (var it : read(environment, reference.resolve()).entrySet()) {
      Config one = ConfigFactory.parseMap(Map.of(it.getKey(), it.getValue()), "Spring properties");
      own = one.withFallback(own);
    }
    return MeshBuilder.complete(
        overrides.withFallback(own).withFallback(threadsOf(environment)), loader);
  }

  /** Follows Spring's switch for virtual threads, which Spring ignores before JDK 21. */
  private static Config threadsOf(ConfigurableEnvironment environment) {
    return HandlerThreads.VIRTUAL.isAvailable()
            && environment.getProperty("spring.threads.virtual.enabled", Boolean.class, false)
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
