package dev.mesh.multijvm.upgrade;

import static dev.mesh.multijvm.samples.writer.Request.get;
import static dev.mesh.multijvm.samples.writer.Request.post;
import static org.awaitility.Awaitility.await;

import dev.mesh.persistence.machine.directory.FeatureGate;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Lets a workflow stop the ledger of the release, and starts this build on the same folders. That
 * workflow must end, and so must a {@link Job} that was open all the time.
 */
@Tag("long")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class StoppedLedgerIT {
  /** With a shorter id, the report fits into a log entry of the release. */
  private static final String REPORT = "monthly-report-3f2b8c1e-7a4d-4e59-9c60-1d2e3f4a5b6c";

  private static final String FEW_GROUPS = "mesh.replication { groups = 2, call-timeout = 3s }";

  @TempDir private Path folder;

  @ParameterizedTest(name = "{0} peers")
  @ValueSource(ints = {1, 3})
  void goesOnAfterAnEntryThatTheReleaseCannotApply(int peers) throws Exception {
    try (UpgradedMesh mesh = startRelease("unapplied-" + peers, peers, FEW_GROUPS)) {
      Job bystander = begin(mesh);
      mesh.submit("import", "import", "");
      mesh.awaitRun("import", "imported");
      awaitDamaged(mesh);
      mesh.killAll();
      mesh.launchAll(Builds.release(Builds.RELEASE_0_3));
      awaitDamaged(mesh);

      upgrade(mesh);
      mesh.assertResult("import", "imported");
      assertGoesOn(mesh, bystander);
    }
  }

  @ParameterizedTest(name = "{0} peers")
  @ValueSource(ints = {1, 3})
  void goesOnAfterAReportThatIsTooLargeForTheRelease(int peers) throws Exception {
    try (UpgradedMesh mesh = startRelease("large-" + peers, peers, FEW_GROUPS)) {
      Job bystander = begin(mesh);
      mesh.submit(REPORT, "report", "");
      mesh.awaitRun(REPORT, "extracted");
      awaitStopped(mesh);

      upgrade(mesh);
      mesh.assertResult(REPORT, Handlers.MERGES + " merged");
      assertGoesOn(mesh, bystander);
    }
  }

  /** The children of this workflow leave no room for other tasks in the release. */
  @Test
  void goesOnWithAWorkflowThatWaitsForRoom() throws Exception {
    try (UpgradedMesh mesh = startRelease("room", 1, "mesh.tasks.max-open-bytes = 1 MiB")) {
      Job bystander = begin(mesh);
      mesh.call(post("/v1/kinds/page/pause", ""));
      mesh.submit("book", "book", "");
      mesh.awaitWaiting("book", "waits for room");

      upgrade(mesh);
      mesh.call(post("/v1/kinds/page/resume", ""));
      mesh.assertResult("book", Handlers.PAGES + " read");
      assertGoesOn(mesh, bystander);
    }
  }

  private UpgradedMesh startRelease(String name, int peers, String settings) throws Exception {
    Path release = Builds.release(Builds.RELEASE_0_3);
    UpgradedMesh mesh = new UpgradedMesh("StoppedLedgerIT-" + name, folder, peers, settings, false);
    try {
      mesh.startAll(release);
    } catch (RuntimeException | AssertionError e) {
      mesh.close();
      throw e;
    }
    return mesh;
  }

  private static Job begin(UpgradedMesh mesh) {
    Job job = new Job(mesh, "bystander");
    job.begin();
    return job;
  }

  /** Waits until the release calls the copies of the ledger damaged. */
  private static void awaitDamaged(UpgradedMesh mesh) {
    mesh.until(get("/v1/status"), status -> status.path("problems").toString().contains("damaged"));
  }

  /** Waits until the mesh no longer accepts a task. */
  private static void awaitStopped(UpgradedMesh mesh) {
    await("the ledger has stopped")
        .atMost(TestPeer.TIMEOUT)
        .until(() -> mesh.send(post("/v1/tasks", "{'kind':'echo'}")).status() / 100 != 2);
  }

  private static void upgrade(UpgradedMesh mesh) {
    mesh.killAll();
    mesh.startAll(Builds.current());
  }

  private static void assertGoesOn(UpgradedMesh mesh, Job bystander) throws IOException {
    mesh.awaitLevel(FeatureGate.THIS_BUILD.maxLevel());
    bystander.finish();
    mesh.assertThatNoFinishedStepRanAgain();
  }
}
