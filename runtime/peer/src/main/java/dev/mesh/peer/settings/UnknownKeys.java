package dev.mesh.peer.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValue;
import dev.mesh.persistence.CheckedConfig;
import dev.mesh.persistence.OldSettings;
import dev.mesh.persistence.SettingWarning;
import dev.mesh.protocols.Spelling;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Finds keys below {@code mesh} that no {@code reference.conf} defines; such keys are usually
 * misspelt. They are refused, except where another reader may use them: in system properties, and
 * in the sections that Pekko reads. There they get a warning.
 */
final class UnknownKeys {
  /** Matches a key of a dispatcher or a persistence plugin: its section, its kind, and the rest. */
  private static final Pattern PEKKO_KEY =
      Pattern.compile("(.*\\.([a-z-]*dispatcher|journal|snapshot-store|query))\\.(.*)");

  /** The sections with Pekko's defaults, for each kind of plugin. */
  private static final Map<String, List<String>> PLUGIN_DEFAULTS =
      Map.of(
          "journal", List.of("pekko.persistence.journal-plugin-fallback"),
          "snapshot-store", List.of("pekko.persistence.snapshot-store-plugin-fallback"),
          "query", List.of());

  private static final List<String> DISPATCHER_DEFAULTS =
      List.of("pekko.actor.default-dispatcher", "pekko.actor.default-mailbox");

  /** The properties by which {@code bin/mesh} informs its commands. They are no settings. */
  private static final Set<String> LAUNCHER_PROPERTIES =
      Set.of("mesh.archive", "mesh.launcher", "mesh.project", "mesh.terminals");

  private static final ClassLoader LOADER = UnknownKeys.class.getClassLoader();

  private UnknownKeys() {}

  /**
   * Returns a warning for each unknown key that is not refused.
   *
   * @throws ConfigException if a key is refused; the message names the key that was probably meant
   */
  static List<SettingWarning> check(Config root) {
    Config defaults = ConfigFactory.defaultReference(LOADER);
    Set<String> known = knownKeys(defaults);
    List<SettingWarning> warnings = new ArrayList<>();
    for (String written : new TreeSet<>(keysOf(root))) {
      String key = written.replaceAll("\\.\\d+$", ""); // drops a list index
      if (known.contains(key) || OldSettings.isOld(key) || LAUNCHER_PROPERTIES.contains(key)) {
        continue;
      }
      ConfigValue value = root.getValue(written);
      Matcher pekko = PEKKO_KEY.matcher(key);
      if (!pekko.matches()
          && !CheckedConfig.isSystemProperty(value)
          && !ConfigFactory.systemProperties().hasPath(key)) {
        throw new ConfigException.Generic(
            "%s: there is no setting %s; %s"
                .formatted(value.origin().description(), key, advice(key, known)));
      } else if (!pekko.matches() || !isRead(pekko, defaults, known)) {
        warnings.add(
            SettingWarning.noEffect(
                root, written, ", because there is no such setting; " + advice(key, known)));
      }
    }
    return warnings;
  }

  /** The defaults include the system properties; only then are the files read again. */
  private static Set<String> knownKeys(Config defaults) {
    boolean hasProperties =
        !LAUNCHER_PROPERTIES.containsAll(keysOf(ConfigFactory.systemProperties()));
    return keysOf(
        hasProperties
            ? ConfigFactory.parseResources(LOADER, "reference.conf")
                .withOnlyPath("mesh")
                .resolveWith(defaults)
            : defaults);
  }

  private static Set<String> keysOf(Config root) {
    return root.withOnlyPath("mesh").entrySet().stream()
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  /**
   * Returns whether Pekko may read a key that matches {@link #PEKKO_KEY}. A section that the
   * application has added may have any key.
   */
  private static boolean isRead(Matcher key, Config defaults, Set<String> known) {
    String section = key.group(1) + ".";
    String rest = key.group(3);
    return known.stream().noneMatch(it -> it.startsWith(section))
        || rest.startsWith("event-adapter")
        || PLUGIN_DEFAULTS.getOrDefault(key.group(2), DISPATCHER_DEFAULTS).stream()
            .anyMatch(pekko -> defaults.hasPath(pekko + "." + rest));
  }

  private static String advice(String key, Set<String> known) {
    return Spelling.nearest(relative(key), known.stream().map(UnknownKeys::relative).toList())
        .map(meant -> "did you mean mesh." + meant + "?")
        .orElse("reference.conf lists them all");
  }

  private static String relative(String key) {
    return key.substring("mesh.".length());
  }
}
