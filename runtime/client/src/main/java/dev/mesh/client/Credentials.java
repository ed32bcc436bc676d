package dev.mesh.client;

import java.nio.file.Path;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/**
 * A client's token and TLS context.
 *
 * @param tls the TLS context, which trusts the mesh's CA and may present a peer's certificate. If
 *     it is empty, the client trusts the JDK's CAs
 */
public record Credentials(Optional<String> token, Optional<SSLContext> tls) {
  public static final Credentials NONE = new Credentials(Optional.empty(), Optional.empty());

  /** Returns the credentials of a client that has a key file and no token. */
  public static Credentials of(Path keyFile) {
    return new Credentials(Optional.empty(), Optional.of(KeyFile.read(keyFile).newContext()));
  }

  public Credentials withToken(String value) {
    return new Credentials(Optional.of(value), tls);
  }

  /**
   * Returns the token without what a file puts around it: a byte order mark and white space.
   *
   * @throws IllegalArgumentException if no header can hold it; the JDK's own error would show it
   */
  Optional<String> checkedToken() {
    Optional<String> secret = token.map(TextFile::strip);
    if (!secret.orElse("").matches("[\\t -~\\x80-\\xff]*")) {
      throw new IllegalArgumentException(
          "the token has a line break inside, or another character that HTTP cannot send; give only what 'mesh token add' has printed");
    }
    return secret;
  }

  /** Leaves the secret out. */
  @Override
  public String toString() {
    return "Credentials[token=%s, tls=%s]".formatted(token.map(any -> "hidden"), tls);
  }
}
