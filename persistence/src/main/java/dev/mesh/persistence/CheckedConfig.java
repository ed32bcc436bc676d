package dev.mesh.persistence;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigValue;
import dev.mesh.protocols.DurationText;
import java.time.Duration;
import java.util.function.Function;

/**
 * Reads one section of the configuration, and refuses values out of bounds with an error that names
 * the key, the value and the remedy.
 */
public final class CheckedConfig {
  private final Config config;
  private final String section;

  private CheckedConfig(Config config, String section) {
    this.config = config;
    this.section = section;
  }

  /**
   * Wraps {@code config}, which is the section named {@code section}. Plugins use this method,
   * because Pekko passes them only their section and not the whole configuration.
   */
  public static CheckedConfig of(Config config, String section) {
    return new CheckedConfig(config, section);
  }

  /** Returns the section named {@code section} of a whole configuration. */
  public static CheckedConfig section(Config root, String section) {
    return new CheckedConfig(root.getConfig(section), section);
  }

  /** Returns whether a value comes from a system property. */
  public static boolean isSystemProperty(ConfigValue value) {
    return value.origin().description().startsWith("system properties");
  }

  public CheckedConfig sub(String name) {
    return new CheckedConfig(config.getConfig(name), section + "." + name);
  }

  public Config config() {
    return config;
  }

  public int integer(String key, int min, int max) {
    int value = config.getInt(key);
    if (value < min || value > max) {
      throw refusal(key, value, "give a whole number from " + min + " to " + max);
    }
    return value;
  }

  public double fraction(String key) {
    double value = config.getDouble(key);
    if (!(value >= 0 && value <= 1)) {
      throw refusal(key, value, "give a number from 0 to 1");
    }
    return value;
  }

  /** Returns a size in bytes. */
  public long bytes(String key, long min, long max) {
    long value = config.getBytes(key);
    if (value < min || value > max) {
      throw refusal(key, value, "give a size from " + min + " to " + max + " bytes");
    }
    return value;
  }

  public Duration duration(String key, Duration min, Duration max) {
    Duration value =
        DurationText.parse(config.getString(key)).orElseGet(() -> config.getDuration(key));
    if (value.compareTo(min) < 0 || value.compareTo(max) > 0) {
      throw refusal(key, value, "give a duration from " + min + " to " + max);
    }
    return value;
  }

  /**
   * Returns a text that matches {@code pattern}.
   *
   * @param form a description of the pattern in plain words, for the error message
   */
  public String text(String key, String pattern, String form) {
    String value = config.getString(key);
    if (!value.matches(pattern)) {
      throw refusal(key, "'" + value + "'", "give " + form);
    }
    return value;
  }

  /**
   * Reads a text with {@code parse}. An {@link IllegalArgumentException} from {@code parse} becomes
   * an error that names the key.
   */
  public <T> T parsed(String key, Function<String, T> parse) {
    String value = config.getString(key);
    try {
      return parse.apply(value);
    } catch (IllegalArgumentException e) {
      throw refusal(key, "'" + value + "'", e.getMessage());
    }
  }

  /**
   * Creates the exception for an invalid value. Meant for callers that check a value themselves.
   */
  public ConfigException refusal(String key, Object value, String remedy) {
    return new ConfigException.Generic("%s.%s is %s: %s".formatted(section, key, value, remedy));
  }
}
