package dev.mesh.testkit;

import java.net.URI;
import java.net.http.HttpRequest;

/** The HTTP address of a peer. */
public record PeerAddress(URI base) {
  /** Returns the address of a peer on the loopback interface. */
  public static PeerAddress local(int port) {
    return new PeerAddress(URI.create("http://127.0.0.1:" + port));
  }

  /** Creates a request for a path of this peer. */
  public HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(base.resolve(path));
  }
}
