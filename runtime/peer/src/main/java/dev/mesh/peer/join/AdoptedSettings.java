package dev.mesh.peer.join;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValueFactory;
import dev.mesh.persistence.store.PeerIdentity;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.directory.Directory;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/**
 * The name of the actor system and the {@link SharedSettings} that a launched witness has taken
 * from an application. They are kept in the store, so that the witness can start while the
 * application is down. Methods that take a store wait for the disk.
 */
public record AdoptedSettings(String system, Config settings) {
  private static final String KEY = "adopted-settings";

  /** The settings that name a class, which may be one of the application's own. */
  private static final List<String> CLASS_KEYS =
      List.of(
          SharedSettings.DOWNING_PROVIDER, "pekko.cluster.failure-detector.implementation-class");

  /** Returns the stored settings; empty if there are none, or if the peer is no witness now. */
  public static Optional<AdoptedSettings> in(Store store, Config own) {
    return new PeerIdentity(store)
        .meta(KEY)
        .filter(stored -> Directory.isWitness(own.getString("mesh.zone")))
        .map(bytes -> ConfigFactory.parseString(new String(bytes, StandardCharsets.UTF_8)))
        .map(stored -> new AdoptedSettings(stored.getString("system"), stored.getConfig("values")));
  }

  static AdoptedSettings of(JoinTerms application) {
    return new AdoptedSettings(application.system(), SharedSettings.parse(application.settings()));
  }

  /** Returns the configuration of the witness's actor system. The application's values win. */
  public Config applyTo(Config own) {
    return settings
        .withValue("mesh.zone", ConfigValueFactory.fromAnyRef(Directory.GUEST_ZONE))
        .withFallback(own);
  }

  /** Returns why an actor system could not start with these settings, and the remedy. */
  static Optional<String> findObstacle(JoinTerms application, Config own) {
    String remedy = "; run the application with mesh.zone = witness instead of 'mesh up'";
    try {
      Config all = of(application).applyTo(own);
      for (String key : CLASS_KEYS) {
        if (isMissing(all.getString(key))) {
          return Optional.of(
              "the application at %s has %s = %s, and this peer lacks that class%s"
                  .formatted(application.address(), key, all.getString(key), remedy));
        }
      }
      Config resolver = all.getConfig(SharedSettings.RESOLVER);
      String lease = resolver.getString("lease-majority.lease-implementation");
      return resolver.getString("active-strategy").equals("lease-majority") && !all.hasPath(lease)
          ? Optional.of(
              "the application at %s resolves split brains with the lease %s, which this peer lacks%s"
                  .formatted(application.address(), lease, remedy))
          : Optional.empty();
    } catch (ConfigException e) {
      return Optional.of(
          "this peer cannot use the settings of the application at %s (%s)%s"
              .formatted(application.address(), e.getMessage(), remedy));
    }
  }

  private static boolean isMissing(String className) {
    String file = className.replace('.', '/') + ".class";
    return !className.isEmpty() && AdoptedSettings.class.getClassLoader().getResource(file) == null;
  }

  void saveTo(Store store) {
    String text =
        settings
            .atKey("values")
            .withValue("system", ConfigValueFactory.fromAnyRef(system))
            .root()
            .render(ConfigRenderOptions.concise());
    new PeerIdentity(store).putMeta(KEY, text.getBytes(StandardCharsets.UTF_8));
  }
}
