package dev.mesh.persistence;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigValue;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;

/**
 * A warning of a setting that is deprecated, damaged or without effect. Its text has no secret
 * value.
 */
public record SettingWarning(String text) {
  /** Matches the keys whose values may be secret. A hook's command may contain a password. */
  private static final Pattern SECRET =
      Pattern.compile("token|secret|password|hooks\\.(after|before)");

  /** The warnings that this process has logged. A peer reads its settings several times. */
  private static final Set<String> LOGGED = ConcurrentHashMap.newKeySet();

  /**
   * Returns the warning "ORIGIN: KEY = VALUE has no effect", followed by {@code rest}.
   *
   * @param key a whole key that has a value
   * @param rest the reason and the remedy
   */
  public static SettingWarning noEffect(Config root, String key, String rest) {
    ConfigValue value = root.getValue(key);
    // The remedy for a misspelt key names the key that was meant.
    boolean isSecret = SECRET.matcher((key + rest).toLowerCase(Locale.ROOT)).find();
    return new SettingWarning(
        "%s: %s = %s has no effect%s"
            .formatted(
                value.origin().description(),
                key,
                isSecret ? "(hidden)" : value.unwrapped(),
                rest));
  }

  /** Logs this warning, once in a process. */
  public void log() {
    if (LOGGED.add(text)) {
      LoggerFactory.getLogger(SettingWarning.class).warn("{}", text);
    }
  }
}
