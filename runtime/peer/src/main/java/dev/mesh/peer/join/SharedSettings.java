package dev.mesh.peer.join;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigSyntax;
import com.typesafe.config.ConfigValue;
import dev.mesh.persistence.OldSettings;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The settings that peers tell each other: those that Pekko compares when a member joins, and those
 * that a witness takes from an application. None of them is a secret, or names a file or a command.
 */
final class SharedSettings {
  static final String CHECK = "pekko.cluster.configuration-compatibility-check";
  static final String DOWNING_PROVIDER = "pekko.cluster.downing-provider-class";
  static final String RESOLVER = "pekko.cluster.split-brain-resolver";
  static final String PEER_ROLE = "mesh-peer";

  private static final String ROLES = "pekko.cluster.roles";

  /** The keys that Pekko compares, each with the name of its checker in {@link #CHECK}. */
  private static final Map<String, String> COMPARED =
      Map.ofEntries(
          Map.entry(DOWNING_PROVIDER, "pekko-cluster"),
          Map.entry(RESOLVER + ".active-strategy", "pekko-cluster"),
          Map.entry("pekko.cluster.sharding.state-store-mode", "pekko-cluster-sharding"),
          Map.entry(
              "pekko.cluster.sharding.number-of-shards", "pekko-cluster-sharding-hash-extractor"),
          Map.entry("pekko.cluster.typed.receptionist.distributed-key-count", "receptionist"));

  /** The further keys and sections by which a witness removes members, votes or leads a group. */
  private static final List<String> FOR_WITNESS =
      List.of(
          ROLES,
          RESOLVER,
          "pekko.cluster.down-removal-margin",
          "pekko.cluster.failure-detector",
          "pekko.cluster.multi-data-center.self-data-center",
          "pekko.remote.artery.advanced.maximum-frame-size",
          "mesh.manage-cluster",
          "mesh.heartbeat.interval",
          "mesh.heartbeat.timeout",
          "mesh.replication.groups",
          "mesh.replication.max-command-bytes",
          "mesh.replication.election-timeout",
          "mesh.replication.lease-reads",
          "mesh.replication.replace-after",
          "mesh.memory.max-value-bytes",
          "mesh.memory.max-keys",
          "mesh.memory.max-bytes",
          "mesh.tasks.max-payload",
          "mesh.tasks.retention",
          "mesh.tasks.failed-retention",
          "mesh.tasks.max-ended-bytes",
          "mesh.tasks.learn-from-failures",
          "mesh.tasks.retry-backoff-min",
          "mesh.tasks.retry-backoff-max");

  private SharedSettings() {}

  /** Returns the values that Pekko compares, as JSON. */
  static Map<String, String> compared(Config config) {
    return render(config, COMPARED.keySet().stream());
  }

  /** Returns all shared values as JSON. Of the roles, a witness may take only that of the peers. */
  static Map<String, String> all(Config config) {
    Map<String, String> values =
        render(
            OldSettings.translate(config),
            Stream.concat(COMPARED.keySet().stream(), FOR_WITNESS.stream()));
    boolean hasRole = config.getStringList(ROLES).contains(PEER_ROLE);
    values.put(ROLES, hasRole ? "[\"" + PEER_ROLE + "\"]" : "[]");
    return values;
  }

  private static Map<String, String> render(Config config, Stream<String> paths) {
    Map<String, String> values = new TreeMap<>();
    paths
        .flatMap(path -> config.withOnlyPath(path).entrySet().stream())
        .forEach(
            it -> values.put(it.getKey(), it.getValue().render(ConfigRenderOptions.concise())));
    return values;
  }

  /**
   * Returns another peer's values as a configuration. Leaves out keys that are not shared. Values
   * are read as JSON, which has no includes and no substitutions.
   *
   * @throws com.typesafe.config.ConfigException if a value is not JSON
   */
  static Config parse(Map<String, String> values) {
    Config config = ConfigFactory.empty();
    for (Map.Entry<String, String> entry : values.entrySet()) {
      if (isShared(entry.getKey())) {
        config = config.withValue(entry.getKey(), parse(entry.getValue()));
      }
    }
    return config;
  }

  private static ConfigValue parse(String json) {
    ConfigParseOptions options =
        ConfigParseOptions.defaults()
            .setSyntax(ConfigSyntax.JSON)
            .setOriginDescription("the settings of the application");
    return ConfigFactory.parseString("{\"value\":" + json + "}", options).root().get("value");
  }

  private static boolean isShared(String key) {
    return COMPARED.containsKey(key)
        || FOR_WITNESS.stream().anyMatch(path -> key.equals(path) || key.startsWith(path + "."));
  }

  /** Returns the values for which Pekko would refuse this actor system, with the remedy. */
  static Optional<String> findDifferences(Config own, JoinTerms theirs) {
    String differences =
        compared(own).entrySet().stream()
            .filter(it -> isEnforced(own, it.getKey()))
            .filter(it ->
                !theirs.settings().getOrDefault(it.getKey(), it.getValue()).equals(it.getValue()))
            .map(it ->
                "%s is %s at %s and %s at this peer"
                    .formatted(
                        it.getKey(),
                        theirs.settings().get(it.getKey()),
                        theirs.address(),
                        it.getValue()))
            .collect(Collectors.joining(", and "));
    return differences.isEmpty()
        ? Optional.empty()
        : Optional.of(
            differences
                + "; Pekko needs the same at all members, so change this peer, or stop all peers"
                + " and start them with the same settings");
  }

  private static boolean isEnforced(Config own, String key) {
    String checker = CHECK + ".checkers." + COMPARED.get(key);
    return own.getBoolean(CHECK + ".enforce-on-join")
        && own.hasPath(checker)
        && !List.of("", "off").contains(own.getString(checker).trim());
  }
}
