package dev.mesh.client;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.Properties;
import org.apiguardian.api.API;

/** The number and the commit of this build, which Maven writes into {@code release.properties}. */
@API(status = API.Status.INTERNAL)
public final class Release {
  private static final Properties FACTS = load();

  private Release() {}

  public static String version() {
    return FACTS.getProperty("version", "unknown");
  }

  /**
   * Returns the commit's short hash, with "-dirty" after changes; empty for a build without git.
   */
  public static Optional<String> commit() {
    return Optional.ofNullable(FACTS.getProperty("commit"))
        .filter(it -> it.matches("\\p{XDigit}+(-dirty)?"));
  }

  /** Returns the number, and the commit in parentheses if it is known. */
  public static String describe() {
    return version() + commit().map(it -> " (" + it + ")").orElse("");
  }

  private static Properties load() {
    Properties facts = new Properties();
    try (InputStream in = Release.class.getResourceAsStream("release.properties")) {
      if (in != null) {
        facts.load(in);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return facts;
  }
}
