package dev.mesh.testkit;

import java.net.URI;

/** Makes clients for peers that a test has started without a {@link MeshCluster}. */
public final class TestClients {
  private TestClients() {}

  public static TestClient of(String url) {
    return new TestClient(new PeerAddress(URI.create(url)));
  }
}
