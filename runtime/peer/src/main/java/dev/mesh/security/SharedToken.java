package dev.mesh.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import dev.mesh.client.TextFile;
import java.security.MessageDigest;
import java.util.Optional;

/**
 * The one bearer token of the deprecated setting {@value #SETTING}. Every HTTP request needs this
 * token, and has all rights with it.
 */
public final class SharedToken {
  public static final String SETTING = "mesh.http.token";

  private final byte[] secret;

  private SharedToken(String secret) {
    this.secret = TextFile.strip(secret).getBytes(UTF_8);
  }

  /**
   * Returns the token; empty if the setting is missing or blank.
   *
   * @throws ConfigException if the peer also has keys, because its clients then have their own
   *     tokens
   */
  public static Optional<SharedToken> of(Config root) {
    if (!root.hasPath(SETTING) || root.getString(SETTING).isBlank()) {
      return Optional.empty();
    }
    if (!root.getString(PeerKeys.SETTING).isEmpty()) {
      throw new ConfigException.Generic(
          "%s and --secure (%s) exclude each other; remove %s, and give clients tokens from 'mesh token add'"
              .formatted(SETTING, PeerKeys.SETTING, SETTING));
    }
    return Optional.of(new SharedToken(root.getString(SETTING)));
  }

  /** Compares in a time that does not depend on the secret. */
  public boolean matches(String sent) {
    return MessageDigest.isEqual(sent.strip().getBytes(UTF_8), secret);
  }
}
