package dev.mesh.backup;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.Mesh;
import dev.mesh.MeshOfOne;
import dev.mesh.peer.Peer;
import dev.mesh.persistence.ReplicatedLog;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.GroupId;
import dev.mesh.task.Task;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.schedule.Schedule;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.apache.pekko.cluster.Cluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores backups of meshes that went on working, and looks for effects without their causes. */
class RestoredInstantTest {
  @TempDir private Path folder;

  /** The backup's first answer from the ledger is late, and the schedule runs meanwhile. */
  @Test
  void everyTimeOfAScheduleHasItsTask() throws Exception {
    Path backup;
    try (MeshOfOne old = MeshOfOne.start(folder.resolve("old"), "")) {
      Stages.await(old.mesh().ready());
      Stages.await(
          old.mesh()
              .schedules()
              .put(Schedule.of("s", "every 1s", Task.of("tick")).missed(Schedule.Missed.ALL)));
      await().until(() -> !times(old).isEmpty());
      Backups real = Peer.get(old.system()).lifecycle().operatorServices().orElseThrow().backups();
      ReplicatedLog late = withLateAnswer(real.log().get(), real.state().directory().ledger(), old);
      backup =
          new Backups(real.calls(), () -> late, real.refs(), real.state(), real.operations())
              .saveTo(folder.resolve("backups"), new byte[0]);
    }
    long ended = Instant.now().getEpochSecond();
    try (MeshOfOne restored = restore(backup)) {
      List<Long> times =
          await().until(() -> times(restored), all -> all.stream().anyMatch(it -> it >= ended));
      assertEquals(
          LongStream.range(0, times.size()).mapToObj(it -> times.get(0) + it).toList(), times);
    }
  }

  private static ReplicatedLog withLateAnswer(ReplicatedLog log, GroupId ledger, MeshOfOne app) {
    AtomicBoolean isFirst = new AtomicBoolean(true);
    return (ReplicatedLog)
        Proxy.newProxyInstance(
            ReplicatedLog.class.getClassLoader(),
            new Class<?>[] {ReplicatedLog.class},
            (proxy, method, args) ->
                args[0].equals(ledger) && isFirst.getAndSet(false)
                    ? log.readIndex(ledger)
                        .thenApplyAsync(index -> {
                          awaitTwoRuns(app);
                          return index;
                        })
                    : method.invoke(log, args));
  }

  /** The second task shows that the schedule has recorded the first. */
  private static void awaitTwoRuns(MeshOfOne app) {
    int before = times(app).size();
    await().until(() -> times(app).size() >= before + 2);
  }

  private static List<Long> times(MeshOfOne app) {
    return ids(app).stream()
        .map(id -> Instant.parse(id.substring(2)).getEpochSecond())
        .sorted()
        .toList();
  }

  private static List<String> ids(MeshOfOne app) {
    List<String> ids = new ArrayList<>();
    for (Optional<String> after = Optional.empty();
        ;
        after = Optional.of(ids.get(ids.size() - 1))) {
      Tasks.Query query = new Tasks.Query(Optional.empty(), Tasks.MAX_LIST, after);
      if (!ids.addAll(
          app.mesh().tasks().list(query).toCompletableFuture().join().stream()
              .map(TaskView::id)
              .toList())) {
        return ids;
      }
    }
  }

  /**
   * One client takes turns between ledgers and namespaces, so a backup must have its first writes.
   */
  @Test
  @Tag("long")
  void threeBusyPeersAreCopiedAtOneInstant() throws Exception {
    List<MeshOfOne> peers = new ArrayList<>();
    AtomicBoolean isOver = new AtomicBoolean();
    AtomicInteger acknowledged = new AtomicInteger();
    Path backup;
    int before;
    try {
      for (int i = 0; i < 3; i++) {
        peers.add(
            MeshOfOne.start(
                folder.resolve("peer" + i),
                "mesh { manage-cluster = off, expect = 3, replication.ledgers = 2 }, pekko.cluster.jmx.enabled = off"));
        Cluster.get(peers.get(i).system()).join(peers.get(0).system().address());
        peers.get(i).mesh();
      }
      Stages.await(Stages.each(peers, it -> it.mesh().ready()));
      CompletableFuture<Void> client =
          CompletableFuture.runAsync(() -> {
            while (!isOver.get()) {
              write(peers.get(1).mesh(), acknowledged.get()).toCompletableFuture().join();
              acknowledged.incrementAndGet();
            }
          });
      before = await().until(acknowledged::get, it -> it > 50);
      backup = peers.get(0).mesh().backUp(folder.resolve("backups"));
      isOver.set(true);
      client.join();
    } finally {
      isOver.set(true);
      peers.forEach(it -> it.system().terminate());
      peers.forEach(MeshOfOne::close);
    }
    try (MeshOfOne restored = restore(backup)) {
      List<String> tasks = ids(restored);
      BitSet found = new BitSet();
      for (int n = 0; n < acknowledged.get(); n++) {
        found.set(
            n,
            tasks.contains("t" + n)
                || Stages.await(restored.mesh().memory("n" + n).get("key")).isPresent());
      }
      assertEquals(found.length(), found.cardinality(), found.toString());
      assertTrue(found.length() >= before);
    }
  }

  private static CompletionStage<?> write(Mesh mesh, int n) {
    return n % 2 == 0
        ? mesh.tasks().enqueue(Task.of("nobody").id("t" + n))
        : mesh.memory("n" + n).add("key", 1);
  }

  private MeshOfOne restore(Path backup) throws Exception {
    Restore.into(folder.resolve("new"), "new", backup);
    MeshOfOne app = MeshOfOne.start(folder.resolve("new"), "");
    Stages.await(app.mesh().ready());
    return app;
  }
}
