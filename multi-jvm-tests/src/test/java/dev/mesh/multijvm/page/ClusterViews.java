package dev.mesh.multijvm.page;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.multijvm.support.Browser;
import dev.mesh.testkit.MeshCluster;
import java.io.IOException;
import java.util.List;

/** Drives the views of a cluster of three peers, while the peers die one by one. */
final class ClusterViews extends Views {
  private final MeshCluster cluster;

  ClusterViews(Browser browser, MeshCluster cluster) {
    super(browser, cluster.mesh(0), cluster.peer(0).address().base().toString());
    this.cluster = cluster;
  }

  @Override
  void check() throws IOException {
    look("groups", "replication", "$tasks", "3 of 3 answer");
    look("peers", "peers", "safe to stop one peer", "Ledger 0", " of 128", " of 16");
    browser.press("Replication");
    browser.awaitText("the directory");
    look("metrics", "metrics", "Mean round-trip time");
    assertEquals(List.of(), browser.errors());

    cluster.kill(2);
    look("peers", "peer-lost", "reported by", "is silent", "Do not stop a peer");
    cluster.kill(1);
    look("", "no-quorum", "cannot take writes", "does not answer");
    cluster.kill(0);
    browser.awaitText("no connection");
  }
}
