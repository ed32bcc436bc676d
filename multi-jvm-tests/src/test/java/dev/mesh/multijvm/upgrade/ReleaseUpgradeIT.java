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
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Upgrades three peers of a release one by one, as the manual says. Both builds lead the ledgers in
 * turn. {@link Job}s, and from 0.6 on {@link Sagas}, stay open from each stage to the next, and
 * until the level has risen. During the hold, the peers go back once, and the release alone
 * finishes work that this build has begun.
 */
@Tag("lane2")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class ReleaseUpgradeIT {
  @TempDir private Path folder;

  private final List<Job> finished = new CopyOnWriteArrayList<>();
  private final List<Job> openUntilTheEnd = new ArrayList<>();
  private final List<Job> openForOneStage = new ArrayList<>();
  private volatile boolean isLoaded = true;
  private CompletableFuture<Void> load = CompletableFuture.completedFuture(null);
  private Optional<Sagas> sagas = Optional.empty();
  private UpgradedMesh mesh;
  private Path release;
  private int heldLevel;

  /** A named jar takes the place of all releases. */
  static Stream<Arguments> releasesAndLedgers() {
    Stream<String> releases =
        Builds.NAMED.isPresent()
            ? Stream.of("named")
            : Stream.of(
                Builds.RELEASE_0_3, Builds.RELEASE_0_4, Builds.RELEASE_0_5, Builds.RELEASE_0_6);
    return releases.flatMap(it -> Stream.of(Arguments.of(it, 1), Arguments.of(it, 3)));
  }

  @AfterEach
  void close() {
    isLoaded = false;
    try {
      sagas.ifPresent(Sagas::close);
    } finally {
      Optional.ofNullable(mesh).ifPresent(UpgradedMesh::close);
    }
  }

  /** Takes the short way: only the first peer goes back, after it has led the ledger. */
  @Test
  void losesNothingFromTheLastRelease() throws Exception {
    startAndHold(Builds.RELEASE_0_6, 1);
    mesh.restart(0, Builds.current());
    workWithLeaders(0);
    mesh.restart(0, release);
    mesh.leadLedgersAt(0);
    endStage();
    mesh.restart(1, Builds.current());
    mesh.restart(2, Builds.current());
    workWithLeaders(0);
    mesh.restart(0, Builds.current());
    raiseLevel();
    finishAll();
    begin("compared");
    assertThatTheReplicasAgree(1);
  }

  /** All peers go forth, back and forth, while a client runs one job after another. */
  @Tag("long")
  @ParameterizedTest(name = "{0} with {1} ledgers")
  @MethodSource("releasesAndLedgers")
  void losesNothingWithAHoldAWayBackAndTheRelease(String commit, int ledgers) throws Exception {
    startAndHold(commit, ledgers);
    load = CompletableFuture.runAsync(this::runJobs, job -> new Thread(job).start());
    upgrade();
    assertHeldWithThisBuildEverywhere();
    goBack();
    restartAll(Builds.current());
    workWithLeaders(2);
    raiseLevel();

    isLoaded = false;
    load.join();
    assertThatTheReplicasAgree(ledgers);
    mesh.startAll(Builds.current());
    finishAll();
  }

  private void startAndHold(String commit, int ledgers) throws IOException, InterruptedException {
    release = Builds.release(commit);
    boolean hasShop = Builds.hasExactKinds(release);
    String settings = "mesh.replication { ledgers = %d, groups = 2 }".formatted(ledgers);
    mesh =
        new UpgradedMesh(
            "ReleaseUpgradeIT-" + commit + "-" + ledgers, folder, 3, settings, hasShop);
    mesh.startAll(release);
    if (hasShop) {
      sagas = Optional.of(new Sagas(mesh, release));
    }
    heldLevel = mesh.call(post("/v1/upgrade/hold", "")).path("level").asInt();
    workWithLeaders(0);
  }

  private void raiseLevel() {
    assertHeldWithThisBuildEverywhere();
    mesh.call(delete("/v1/upgrade/hold"));
    mesh.awaitLevel(FeatureGate.THIS_BUILD.maxLevel());
    workWithLeaders(1);
    sagas.ifPresent(Sagas::endLasting);
  }

  private void finishAll() throws IOException {
    endStage();
    sagas.ifPresent(Sagas::closeBooks);
    sagas.ifPresent(Sagas::close); // without peers, a worker would take long to stop
    sagas = Optional.empty();
    openUntilTheEnd.forEach(Job::finish);
    finished.forEach(Job::check);
    mesh.until(get("/v1/tasks?status=queued"), JsonNode::isEmpty);
    mesh.assertThatNoFinishedStepRanAgain();
  }

  private void upgrade() {
    mesh.restart(0, Builds.current());
    workWithLeaders(0, 1);
    mesh.restart(1, Builds.current());
    workWithLeaders(2, 1);
    mesh.restart(2, Builds.current());
    workWithLeaders(2);
  }

  private void goBack() {
    Job ofThisBuild = begin("returning");
    Optional<Runnable> endOfSagas = sagas.map(Sagas::begin);
    mesh.restart(0, release);
    workWithLeaders(1, 0);
    mesh.restart(1, release);
    mesh.restart(2, release);
    finish(ofThisBuild);
    endOfSagas.ifPresent(Runnable::run);
  }

  private void restartAll(Path build) {
    for (int peer = 0; peer < 3; peer++) {
      mesh.restart(peer, build);
    }
  }

  /** Lets each of these peers lead the ledgers while jobs begin and end. */
  private void workWithLeaders(int... leaders) {
    for (int leader : leaders) {
      mesh.leadLedgersAt(leader);
      int before = finished.size();
      endStage();
      int stage = openUntilTheEnd.size();
      openForOneStage.add(begin("brief" + stage));
      openUntilTheEnd.add(begin("lasting" + stage));
      await("the load goes on")
          .atMost(TestPeer.TIMEOUT)
          .until(() -> load.isDone() || finished.size() > before + 2);
      load.getNow(null);
      sagas.ifPresent(Sagas::beginStage);
    }
  }

  private void endStage() {
    sagas.ifPresent(Sagas::endStage);
    openForOneStage.forEach(this::finish);
    openForOneStage.clear();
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
                it.findValue("maxLevel") != null
                    && it.findValues("maxLevel").stream()
                        .allMatch(max -> max.asInt() >= FeatureGate.THIS_BUILD.maxLevel()));
    assertEquals(heldLevel, upgrade.path("level").asInt(), upgrade::toString);
  }

  /** Kills the peers, and compares copies of their folders. */
  private void assertThatTheReplicasAgree(int count) {
    List<GroupId> ledgers = mesh.ledgers();
    assertEquals(count, ledgers.size());
    mesh.until(get("/v1/tasks?status=running"), JsonNode::isEmpty);
    mesh.until(
        get("/v1/consensus"),
        it ->
            it.findValue("lag") != null
                && it.findValues("lag").stream().allMatch(lag -> lag.asInt() == 0));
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
