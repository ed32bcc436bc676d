package dev.mesh.multijvm.upgrade;

import static dev.mesh.multijvm.samples.writer.Request.delete;
import static dev.mesh.multijvm.samples.writer.Request.get;
import static dev.mesh.multijvm.samples.writer.Request.post;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.support.TestFolders;
import dev.mesh.persistence.machine.directory.FeatureGate;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.testkit.TestPeer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Upgrades three peers of the release one by one, as the manual says, while a client runs one
 * {@link Job} after another. After each change, both builds lead the ledgers in turn. Further jobs
 * stay open from each stage to the next, and until the level has risen.
 */
@Tag("long")
class ReleaseUpgradeIT {
  @TempDir private Path folder;

  private final List<Job> finished = new CopyOnWriteArrayList<>();
  private final List<Job> openUntilTheEnd = new ArrayList<>();
  private final List<Job> openForOneStage = new ArrayList<>();
  private volatile boolean isLoaded = true;
  private CompletableFuture<Void> load;
  private UpgradedMesh mesh;

  @ParameterizedTest(name = "{0} ledgers")
  @ValueSource(ints = {1, 3})
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void losesNothingWithAHoldAWayBackAndTheRelease(int ledgers) throws Exception {
    Path release = Builds.release();
    String settings = "mesh.replication { ledgers = %d, groups = 2 }".formatted(ledgers);
    try (UpgradedMesh peers =
        new UpgradedMesh("ReleaseUpgradeIT-" + ledgers, folder, 3, settings)) {
      mesh = peers;
      mesh.startAll(release);
      load = CompletableFuture.runAsync(this::runJobs, job -> new Thread(job).start());
      mesh.call(post("/v1/upgrade/hold", ""));
      workWithLeaders(0);

      upgradeWithAWayBack(release);
      assertHeldWithThisBuildEverywhere();
      mesh.call(delete("/v1/upgrade/hold"));
      mesh.awaitLevel(FeatureGate.THIS_BUILD.maxLevel());
      workWithLeaders(1);

      isLoaded = false;
      load.join();
      assertThatTheReplicasAgree(ledgers);
      mesh.startAll(Builds.current());
      openForOneStage.forEach(Job::finish);
      openUntilTheEnd.forEach(Job::finish);
      finished.forEach(Job::check);
      mesh.until(get("/v1/tasks?status=queued"), JsonNode::isEmpty);
      mesh.assertThatNoFinishedStepRanAgain();
    } finally {
      isLoaded = false;
    }
  }

  private void upgradeWithAWayBack(Path release) {
    mesh.restart(0, Builds.current());
    workWithLeaders(0, 1);
    mesh.restart(1, Builds.current());
    workWithLeaders(2, 1);
    mesh.restart(0, release);
    workWithLeaders(1, 0);
    mesh.restart(0, Builds.current());
    workWithLeaders(2);
    mesh.restart(2, Builds.current());
    workWithLeaders(2);
  }

  /** Lets each of these peers lead the ledgers while jobs begin and end. */
  private void workWithLeaders(int... leaders) {
    for (int leader : leaders) {
      mesh.leadLedgersAt(leader);
      int before = finished.size();
      openForOneStage.forEach(this::finish);
      openForOneStage.clear();
      int stage = openUntilTheEnd.size();
      openForOneStage.add(begin("brief" + stage));
      openUntilTheEnd.add(begin("lasting" + stage));
      await("the load goes on")
          .atMost(TestPeer.TIMEOUT)
          .until(() -> load.isDone() || finished.size() > before + 2);
      load.getNow(null);
    }
  }

  private void runJobs() {
    for (int i = 0; isLoaded; i++) {
      finish(begin("job" + i));
    }
  }

  private Job begin(String name) {
    Job job = new Job(mesh, name);
    job.begin();
    return job;
  }

  private void finish(Job job) {
    job.finish();
    finished.add(job);
  }

  private void assertHeldWithThisBuildEverywhere() {
    JsonNode upgrade =
        mesh.until(
            get("/v1/upgrade"),
            it ->
                it.findValues("maxLevel").stream()
                    .allMatch(max -> max.asInt() >= FeatureGate.THIS_BUILD.maxLevel()));
    assertEquals(Build.BASE_LEVEL, upgrade.path("level").asInt(), upgrade::toString);
  }

  /** Kills the peers, and compares copies of their folders. */
  private void assertThatTheReplicasAgree(int count) {
    List<GroupId> ledgers = mesh.ledgers();
    assertEquals(count, ledgers.size());
    mesh.until(get("/v1/tasks?status=running"), JsonNode::isEmpty);
    mesh.until(
        get("/v1/consensus"),
        it -> it.findValues("lag").stream().allMatch(lag -> lag.asInt() == 0));
    mesh.killAll();
    List<Path> copies = new ArrayList<>();
    for (Path data : mesh.dataFolders()) {
      Path copy = data.resolveSibling(data.getFileName() + "-copy");
      TestFolders.copy(data, copy);
      copies.add(copy);
    }
    ledgers.forEach(ledger -> Replicas.assertAgree(copies, ledger));
  }
}
