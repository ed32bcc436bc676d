package dev.mesh.testkit;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * What a {@link MultiNodeRun} tells the JVMs of its roles.
 *
 * @param addresses the {@code host:port} of each role's actor system
 * @param data has a data folder for each role
 * @param notes the folder of the files by which the JVMs talk without the test conductor
 * @param configuration the application's resource; empty for none
 * @param settings the test's HOCON
 */
record RoleSettings(
    List<String> roles,
    List<String> addresses,
    Path data,
    Path notes,
    String configuration,
    String settings) {
  static final String SYSTEM = "mesh";

  private static final String PREFIX = "mesh-testkit.multi-node.";
  private static final String HTTP_PORT = "mesh.http.port";

  /** These addresses of an application would clash between the roles. */
  private static final List<String> IGNORED =
      List.of(
          "mesh.replication.link-host",
          "mesh.replication.link-port",
          "mesh.replication.advertised-link-port",
          "pekko.remote.artery.canonical",
          "pekko.remote.artery.bind.hostname",
          "pekko.remote.artery.bind.port",
          "pekko.cluster.seed-nodes");

  /** The test conductor lives in the actor system, which must therefore outlast a downing. */
  private static final String OVERRIDES =
      """
      pekko.fail-mixed-versions = off
      pekko.coordinated-shutdown {
        exit-jvm = off
        terminate-actor-system = off
        run-by-actor-system-terminate = off
      }
      """;

  private static final String DEFAULTS =
      """
      pekko {
        loggers = ["org.apache.pekko.event.slf4j.Slf4jLogger"]
        loglevel = INFO
        actor.provider = cluster
        remote.artery.advanced.maximum-frame-size = 1 MiB
        # All JVMs start at once, which can take long on a busy machine.
        logger-startup-timeout = %1$ss
        actor.creation-timeout = %1$ss
        remote.artery.bind.bind-timeout = %1$ss
        testconductor {
          barrier-timeout = %1$ss
          connect-timeout = %1$ss
          query-timeout = %1$ss
          client-reconnects = %1$s
        }
      }
      """
          .formatted(TimeFactor.scale(Duration.ofMinutes(3)).toSeconds());

  /** Returns the options from which a JVM reads these settings with {@link #ofThisJvm}. */
  List<String> options() {
    return List.of(
        option("roles", String.join(",", roles)),
        option("addresses", String.join(",", addresses)),
        option("data", data.toString()),
        option("notes", notes.toString()),
        option("configuration", configuration),
        option("settings", settings));
  }

  private static String option(String name, String value) {
    return "-D" + PREFIX + name + "=" + value;
  }

  static RoleSettings ofThisJvm() {
    return new RoleSettings(
        List.of(property("roles").split(",", -1)),
        List.of(property("addresses").split(",", -1)),
        Path.of(property("data")),
        Path.of(property("notes")),
        property("configuration"),
        property("settings"));
  }

  private static String property(String name) {
    String value = System.getProperty(PREFIX + name);
    if (value == null) {
      throw new IllegalStateException(
          "a MeshNodeSpec needs a JVM for each role; start it with MultiNodeRun, from a test in another class");
    }
    return value;
  }

  /** Returns the file in which a role leaves the exception that has ended it. */
  Path failureOf(String role) {
    return notes.resolve(role + ".failure");
  }

  /** Returns a role's configuration, unresolved and without the libraries' defaults. */
  Config configOf(String role) {
    Config application = ApplicationSettings.read(configuration, IGNORED);
    if (!application.withoutPath(HTTP_PORT).equals(application)) {
      application = application.withValue(HTTP_PORT, ConfigValueFactory.fromAnyRef(0));
    }
    Map<String, Object> own =
        Map.of(
            "mesh.peer-name",
            role,
            "mesh.data-dir",
            data.resolve(role).toString(),
            "mesh.expect",
            roles.size(),
            "mesh.seeds",
            addresses);
    Config config =
        ConfigFactory.parseString(settings)
            .withFallback(ConfigFactory.parseMap(own))
            .withFallback(ConfigFactory.parseString(OVERRIDES))
            .withFallback(application)
            .withFallback(ConfigFactory.parseString(DEFAULTS));
    if (ConfigFactory.load(config).getBoolean("mesh.manage-cluster")) {
      return config;
    }
    String first = "pekko://%s@%s".formatted(SYSTEM, addresses.get(0));
    return config.withFallback(
        ConfigFactory.parseMap(Map.of("pekko.cluster.seed-nodes", List.of(first))));
  }
}
