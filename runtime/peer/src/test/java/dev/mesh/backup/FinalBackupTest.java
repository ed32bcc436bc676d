package dev.mesh.backup;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.FinalBackup;
import dev.mesh.Mesh;
import dev.mesh.MeshOfOne;
import dev.mesh.MeshStatus;
import dev.mesh.OperatorException;
import dev.mesh.peer.Peer;
import dev.mesh.persistence.Stages;
import dev.mesh.persistence.machine.directory.FeatureGate;
import dev.mesh.protocols.MeshException;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.MeshSeal;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.schedule.Schedule;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.apache.pekko.cluster.Cluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Makes final backups while writers go on, and looks for each acknowledged write. */
class FinalBackupTest {
  private static final String LEDGERS = "mesh.replication { ledgers = 2, ledger-replicas = 5 }";

  /** A kind of write, and the read that finds the write with a number. */
  private record Kind(
      BiFunction<Mesh, Integer, CompletionStage<?>> write,
      BiFunction<Mesh, Integer, CompletionStage<Boolean>> has) {}

  private static final List<Kind> KINDS =
      List.of(
          new Kind(
              (mesh, n) -> mesh.tasks().enqueue(Task.of("nobody").id("t" + n)),
              (mesh, n) -> mesh.tasks().get("t" + n).handle((task, failure) -> failure == null)),
          new Kind(
              (mesh, n) -> mesh.memory("n" + n % 7).add("k" + n, 1),
              (mesh, n) -> mesh.memory("n" + n % 7).get("k" + n).thenApply(it -> it.isPresent())),
          new Kind(
              (mesh, n) ->
                  mesh.schedules().put(Schedule.of("s" + n, "every 1h", Task.of("nobody"))),
              (mesh, n) -> mesh.schedules().get("s" + n).thenApply(it -> it.isPresent())));

  /** Writes one number after the other, until a write fails. */
  private static final class Writer {
    private final Kind kind;
    private final AtomicInteger acknowledged = new AtomicInteger();

    Writer(Kind kind, Mesh mesh) {
      this.kind = kind;
      next(mesh);
    }

    private void next(Mesh mesh) {
      kind.write()
          .apply(mesh, acknowledged.get())
          .thenRunAsync(() -> {
            acknowledged.incrementAndGet();
            next(mesh);
          });
    }

    List<Integer> missingIn(Mesh mesh) {
      return IntStream.range(0, acknowledged.get())
          .filter(n -> !kind.has().apply(mesh, n).toCompletableFuture().join())
          .boxed()
          .toList();
    }
  }

  @TempDir private Path folder;
  private final List<MeshOfOne> peers = new ArrayList<>();
  private final CountDownLatch stuck = new CountDownLatch(1);

  @AfterEach
  void stopPeers() {
    stuck.countDown();
    peers.forEach(it -> it.system().terminate());
    peers.forEach(MeshOfOne::close);
    peers.clear();
  }

  @Test
  @Tag("lane2")
  void theRestoreHasEveryAcknowledgedWriteAndTheOldMeshStaysSealedUntilItIsUnsealed()
      throws Exception {
    Mesh old = start("old", LEDGERS);
    List<Writer> writers = startWriters(old);
    startRuns(old);

    FinalBackup backup = old.backUpFinal(folder.resolve("backups"), scaledSeconds(3));

    assertEquals(List.of("stuck"), backup.unfinished());
    assertSealed(old, writers);
    stopPeers();

    Mesh restarted = start("old", LEDGERS);
    assertSealed(restarted, writers);
    restarted.backUpFinal(folder.resolve("again"), Duration.ofHours(1));
    Stages.await(restarted.unseal());
    assertWorks(restarted);
    stopPeers();

    Mesh restored = assertRestores(backup, writers);
    assertEquals(TaskStatus.COMPLETED, statusOf(restored, "slow"));
    assertEquals(TaskStatus.QUEUED, statusOf(restored, "late"));
  }

  @Test
  void aMeshBelowLevel3RefusesAndGoesOn() throws Exception {
    MeshOfOne app = MeshOfOne.start(folder.resolve("old"), "");
    peers.add(app);
    FeatureGate.get(app.system())
        .imitate(new Build("0.4.0", Build.BASE_LEVEL, Build.LEVEL_2), machine -> machine);
    Stages.await(app.mesh().ready());

    OperatorException refusal =
        assertThrows(
            OperatorException.class,
            () -> app.mesh().backUpFinal(folder.resolve("backups"), Duration.ZERO));

    assertTrue(refusal.getMessage().contains("finish the upgrade"), refusal.getMessage());
    Stages.await(app.mesh().unseal());
    assertWorks(app.mesh());
  }

  @Test
  @Tag("long")
  void threePeersAreSealedTogetherAndAllOfThemMustAnswer() throws Exception {
    for (int i = 0; i < 3; i++) {
      peers.add(
          MeshOfOne.start(
              folder.resolve("peer" + i),
              LEDGERS
                  + ", mesh { manage-cluster = off, expect = 3 }, pekko.cluster.jmx.enabled = off"));
      Cluster.get(peers.get(i).system()).join(peers.get(0).system().address());
      peers.get(i).mesh();
    }
    Stages.await(Stages.each(peers, it -> it.mesh().ready()));
    Mesh first = peers.get(0).mesh();
    List<Writer> writers = startWriters(peers.get(1).mesh());

    FinalBackup backup = first.backUpFinal(folder.resolve("backups"), Duration.ZERO);

    peers.remove(2).close();
    await().ignoreExceptions().untilAsserted(() -> assertSealed(first, writers));
    OperatorException refusal =
        assertThrows(
            OperatorException.class,
            () -> first.backUpFinal(folder.resolve("backups"), Duration.ZERO));
    assertTrue(refusal.getMessage().contains("needs all peers"), refusal.getMessage());
    Stages.await(first.unseal());
    assertWorks(peers.get(1).mesh());
    stopPeers();
    assertRestores(backup, writers);
  }

  private Mesh start(String name, String settings) throws InterruptedException {
    MeshOfOne app = MeshOfOne.start(folder.resolve(name), settings);
    peers.add(app);
    Stages.await(app.mesh().ready());
    return app.mesh();
  }

  private Directory directory() {
    return Peer.get(peers.get(0).system()).state().directory();
  }

  private static List<Writer> startWriters(Mesh mesh) {
    List<Writer> writers = KINDS.stream().map(kind -> new Writer(kind, mesh)).toList();
    await().until(() -> writers.stream().allMatch(it -> it.acknowledged.get() > 5));
    return writers;
  }

  /** Starts a run that does not end, and one that submits a task during the wait, and then ends. */
  private void startRuns(Mesh mesh) throws InterruptedException {
    CountDownLatch started = new CountDownLatch(2);
    mesh.tasks()
        .handle(
            "run",
            task -> {
              started.countDown();
              if (task.id().equals("stuck")) {
                stuck.await();
              } else {
                await().until(() -> directory().seal().stage() != MeshSeal.Stage.OPEN);
                Stages.await(mesh.tasks().enqueue(Task.of("run").id("late")));
              }
              return CompletableFuture.completedStage(new byte[0]);
            });
    mesh.tasks().enqueue(Task.of("run").id("stuck"));
    mesh.tasks().enqueue(Task.of("run").id("slow"));
    started.await();
  }

  private static void assertSealed(Mesh mesh, List<Writer> writers) throws InterruptedException {
    for (Kind kind : KINDS) {
      MeshException refusal =
          assertThrows(MeshException.class, () -> Stages.await(kind.write().apply(mesh, -1)));
      assertTrue(refusal.getMessage().contains("mesh unseal"), refusal.getMessage());
      assertTrue(refusal.outcomeKnown() && refusal.isTemporary(), refusal.toString());
    }
    MeshException noLock =
        assertThrows(
            MeshException.class,
            () -> Stages.await(mesh.lock("lock").acquire(Duration.ofHours(1))));
    assertTrue(noLock.getMessage().contains("mesh unseal"), noLock.getMessage());
    writers.forEach(it -> assertEquals(List.of(), it.missingIn(mesh)));
    assertTrue(saysSealed(Stages.await(mesh.status())));
  }

  private static void assertWorks(Mesh mesh) throws InterruptedException {
    Stages.await(Stages.each(KINDS, it -> it.write().apply(mesh, -1)));
    assertFalse(saysSealed(Stages.await(mesh.status())));
    mesh.tasks().handle("new", task -> CompletableFuture.completedStage(new byte[0]));
    Stages.await(mesh.tasks().submit(Task.of("new")));
  }

  private static boolean saysSealed(MeshStatus status) {
    return status.problems().stream().anyMatch(it -> it.what().contains("sealed"));
  }

  private Mesh assertRestores(FinalBackup backup, List<Writer> writers) throws Exception {
    Restore.into(folder.resolve("new"), "new", backup.path(), 3, line -> {});
    Mesh restored = start("new", "");
    writers.forEach(it -> assertEquals(List.of(), it.missingIn(restored)));
    assertEquals(3, directory().ledgers().size());
    assertEquals(5, directory().ledgerReplicas());
    assertWorks(restored);
    return restored;
  }

  private static TaskStatus statusOf(Mesh mesh, String id) throws InterruptedException {
    return Stages.await(mesh.tasks().get(id)).status();
  }
}
