package dev.mesh.testkit;

import java.net.URI;
import java.net.http.HttpRequest;

/**
 * The HTTP address of a peer, and the token for its clients.
 *
 * @param token the bearer token for requests; empty for none
 */
public record PeerAddress(URI base, String token) {
  /** Returns the address of a peer on the loopback interface. */
  public static PeerAddress local(int port) {
    return new PeerAddress(URI.create("http://127.0.0.1:" + port), "");
  }

  /** Creates a request for a path of this peer. */
  public HttpRequest.Builder request(String path) {
    HttpRequest.Builder request = HttpRequest.newBuilder(base.resolve(path));
    return token.isEmpty() ? request : request.header("Authorization", "Bearer " + token);
  }
}
