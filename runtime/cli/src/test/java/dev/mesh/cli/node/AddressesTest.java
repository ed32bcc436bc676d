package dev.mesh.cli.node;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mesh.cli.client.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real peers on IPv6, and behind a link port that is advertised wrongly. */
class AddressesTest {
  @TempDir private Path folder;

  @Test
  void twoPeersFormAMeshOverIpv6() throws IOException {
    assumeTrue(NetworkInterface.getByInetAddress(InetAddress.getAllByName("::1")[0]) != null);
    int port = Ports.free();
    String both =
        "mesh { expect = 2, replication.groups = 1, seeds = [\"[::1]:%d\"] }\n".formatted(port);
    String artery = "pekko.remote.artery.canonical.";
    try (TestNode a =
            start("a", both + "mesh.http.host = \"[::1]\"\n" + artery + "port = " + port);
        TestNode b = start("b", both + artery + "hostname = \"::1\"")) {
      a.mesh();
      b.mesh();
      assertHas("http://[::1]:", a.node().url());
      assertHas("[::1]:" + port, a.run(0, "peers"));
    }
  }

  @Test
  void anAdvertisedPortNeedsAFixedOne() {
    NodeException refusal =
        assertThrows(
            NodeException.class, () -> start("a", "mesh.replication.advertised-link-port = 7"));
    assertHas("set mesh.replication.link-port", refusal.getMessage());
  }

  @Test
  @Tag("long")
  void namesTheAdvertisedPortIfNothingListensThere() {
    int port = Ports.free();
    int closed = Ports.free();
    String both = "mesh { expect = 2, seeds = [\"127.0.0.1:%d\"] }\n".formatted(port);
    String wrong = "mesh.replication { link-port = %d, advertised-link-port = %d }";
    try (TestNode a = start("a", both + "pekko.remote.artery.canonical.port = " + port);
        TestNode b = start("b", both + wrong.formatted(Ports.free(), closed))) {
      String named = "%s, 127.0.0.1:%d, cannot".formatted(b.node().api().health().peer(), closed);
      await()
          .atMost(scaledSeconds(120))
          .until(() -> a.node().api().health().detail().orElse("").contains(named));
    }
  }

  private TestNode start(String name, String settings) {
    return TestNode.start(folder.resolve(name), settings);
  }
}
