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
}
