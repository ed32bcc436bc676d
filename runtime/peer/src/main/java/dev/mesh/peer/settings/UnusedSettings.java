package dev.mesh.peer.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValue;
import dev.mesh.persistence.CheckedConfig;
import dev.mesh.persistence.OldSettings;
import dev.mesh.persistence.SettingWarning;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the settings that a user has changed, but that have no effect at this peer. A setting that
 * needs another setting, or one kind of peer, gets a rule here. The first rule for a key wins.
 *
 * <p>{@link OldSettings} has the keys of earlier releases, and {@link UnknownKeys} finds unknown
 * keys.
 */
public final class UnusedSettings {
  public static final String HTTP_PORT = "mesh.http.port";

  private static final List<String> HOOKS =
      List.of("after-start", "before-stop", "before-job", "after-job");

  /** Whether a peer has an HTTP server, or why it has none. */
  public enum Http {
    SERVED,
    NO_PORT,
    NO_MODULE;

    public static Http withoutServer(boolean hasPort) {
      return hasPort ? NO_MODULE : NO_PORT;
    }
  }

  /**
   * The facts about a peer that its configuration does not show.
   *
   * @param hasGivenStore whether the application has opened the store itself
   * @param founders how many peers founded the mesh; empty if this peer belongs to no mesh yet
   */
  public record Situation(
      Http http, boolean hasGivenStore, PeerId self, Optional<Integer> founders) {}

  private final Config config;
  private final Config defaults = ConfigFactory.defaultReference(getClass().getClassLoader());
  private final Map<String, SettingWarning> found = new LinkedHashMap<>();

  private UnusedSettings(Config config) {
    this.config = config;
  }

  /**
   * Returns a warning for each unused setting.
   *
   * @param config a whole configuration with valid values, after {@link OldSettings#translate}
   */
  public static List<SettingWarning> find(Config config, Situation situation) {
    UnusedSettings unused = new UnusedSettings(config);
    unused.findForKindOfPeer(situation);
    unused.findFixedByFolder(situation);
    unused.findDependent();
    return new ArrayList<>(unused.found.values());
  }

  private void findForKindOfPeer(Situation peer) {
    String noModule =
        "mesh-server is not on the class path; add the dependency dev.mesh:mesh-server, or remove"
            + " the setting";
    if (peer.http() == Http.NO_MODULE) {
      report(HTTP_PORT, noModule); // even the default value asks for a server
    }
    rule(
        peer.http() != Http.SERVED,
        "http hooks security.insecure",
        peer.http() == Http.NO_MODULE
            ? noModule
            : "this embedded peer has no HTTP server; set mesh.http.port and add the dependency"
                + " dev.mesh:mesh-server, or remove the setting");
    rule(
        peer.hasGivenStore(),
        "data-dir store",
        "the application has opened the store itself; remove the setting");
    rule(
        Directory.isWitness(config.getString("mesh.zone")),
        "capabilities tasks.slots tasks.exec tasks.readable-folders tasks.execution-log"
            + " tasks.notify.secret",
        "a witness runs no tasks; remove the setting at this peer");
  }

  private void findFixedByFolder(Situation peer) {
    rule(
        !peer.self().name().equals(config.getString("mesh.peer-name"))
            && !isSet("mesh.pbft.trust-list"),
        "peer-name",
        "the data folder belongs to the peer %s; use the name '%s', or an empty folder"
            .formatted(peer.self(), peer.self().name()));
    int expect = config.getInt("mesh.expect");
    peer.founders()
        .ifPresent(founders ->
            rule(
                expect != 0 && expect != founders,
                "expect",
                "this peer's mesh was already founded, with %d; set it to 0 and name mesh.seeds, and resize the mesh by starting peers or with 'mesh leave'"
                    .formatted(founders)));
  }

  private void findDependent() {
    needs("node.leave-timeout", "node.leave-on-stop");
    needs("tasks.readable-folders", "security.keys");
    needs("tasks.exec.environment tasks.exec.settable tasks.exec.timeout", "tasks.exec.allow");
    needs("tasks.notify.secret", "tasks.notify.hosts");
    needs("pbft.bind-host pbft.view-change-timeout", "pbft.trust-list");
    rule(
        HOOKS.stream().noneMatch(hook -> isSet("mesh.hooks." + hook)),
        "hooks.timeout",
        "no hook has a command; set one in mesh.hooks, or remove the setting");
    rule(
        backoff("min").compareTo(backoff("max")) > 0,
        "tasks.retry-backoff-min",
        "mesh.tasks.retry-backoff-max is lower; raise that setting too");
  }

  /** Returns whether a value is neither empty nor off. An unused value may have any type. */
  private boolean isSet(String key) {
    return config.hasPath(key) && !Set.of("", "[]", "off").contains(text(config.getValue(key)));
  }

  private Duration backoff(String bound) {
    return CheckedConfig.section(config, "mesh.tasks")
        .duration("retry-backoff-" + bound, Duration.ZERO, Duration.ofDays(1));
  }

  private void needs(String paths, String other) {
    rule(
        !isSet("mesh." + other),
        paths,
        "it needs mesh.%s; set that too, or remove the setting".formatted(other));
  }

  /**
   * Reports the changed settings among {@code paths}, if they are unused.
   *
   * @param paths keys and sections below {@code mesh}, separated by spaces
   */
  private void rule(boolean areUnused, String paths, String reasonAndRemedy) {
    if (areUnused) {
      Stream.of(paths.split(" "))
          .flatMap(path -> config.withOnlyPath("mesh." + path).entrySet().stream())
          .filter(entry -> isChanged(entry.getKey(), entry.getValue()))
          .map(Map.Entry::getKey)
          .sorted()
          .forEach(key -> report(key, reasonAndRemedy));
    }
  }

  /** A system property always counts as a change, because it also replaces the default. */
  private boolean isChanged(String key, ConfigValue value) {
    return OldSettings.isSetByUser(config, key)
        && (CheckedConfig.isSystemProperty(value)
            || !defaults.hasPath(key)
            || !text(value).equals(text(defaults.getValue(key))));
  }

  private static String text(ConfigValue value) {
    return value.unwrapped().toString().replaceFirst("^(false|no)$", "off");
  }

  private void report(String key, String reasonAndRemedy) {
    found.putIfAbsent(key, SettingWarning.noEffect(config, key, ", because " + reasonAndRemedy));
  }
}
