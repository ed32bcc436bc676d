package dev.mesh.multijvm.page;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.decision.service.DecisionService;
import dev.mesh.lock.Locks;
import dev.mesh.lock.service.LockService;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.machine.directory.DirectoryClient;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.task.Task;
import dev.mesh.task.schedule.Schedule;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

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
    lookingCreatesNoRaftGroup();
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

  private void lookingCreatesNoRaftGroup() {
    browser.press("Locks");
    browser.awaitText("Nobody holds");
    browser.press("Decisions");
    browser.awaitText("There are no decisions");
    assertEquals(404, client.get("/v1/decisions/none").status());
    Directory directory =
        join(new DirectoryClient(ReplicatedLogExtension.get(mesh.system())).latest());
    assertEquals(Optional.empty(), directory.groupNamed(LockService.GROUP));
    assertEquals(Optional.empty(), directory.groupNamed(DecisionService.GROUP));

    join(
        join(cluster.mesh(1).openSession("ann", Locks.LONGEST_TIMEOUT))
            .lock("first")
            .acquire(TestPeer.TIMEOUT));
    assertEquals(1, join(mesh.locks().list()).size());
    assertEquals(List.of(), join(mesh.schedules().list()));
    join(cluster.mesh(1).schedules().put(Schedule.of("first", "@yearly", Task.of("echo"))));
    assertEquals(1, join(mesh.schedules().list()).size());
  }
}
