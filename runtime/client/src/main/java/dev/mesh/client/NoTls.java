package dev.mesh.client;

import java.net.URI;
import java.net.http.HttpClient;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/**
 * A TLS context that cannot make connections, for a client of plain HTTP. Without a context of its
 * own, the JDK's client loads the default one and all trusted certificates, which slows the start.
 */
final class NoTls extends SSLContext {
  private NoTls() {
    super(null, null, "none");
  }

  /** Gives the client such a context if no peer needs TLS. The client must follow no redirect. */
  static void applyIfPlain(HttpClient.Builder client, List<URI> peers) {
    if (peers.stream().allMatch(it -> "http".equals(it.getScheme()))) {
      client.sslContext(new NoTls()).sslParameters(new SSLParameters());
    }
  }
}
