package dev.mesh.task.actor;

import static dev.mesh.persistence.Stages.await;
import static dev.mesh.testing.Patience.SOON;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.MeshOfOne;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.Task;
import dev.mesh.task.TaskResult;
import dev.mesh.task.Tasks;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The supervision of the task actors. */
class TaskActorsTest {
  @TempDir Path folder;

  @Test
  void aRunningTaskAndItsCallerSurviveAFailureOfEachActor() throws Exception {
    try (MeshOfOne app =
        MeshOfOne.start(folder, "mesh { replication.groups = 1, tasks.slots = 2 }")) {
      Tasks tasks = await(app.mesh().ready()).tasks();
      CountDownLatch started = new CountDownLatch(1);
      CompletableFuture<byte[]> result = new CompletableFuture<>();
      AtomicInteger runs = new AtomicInteger();
      tasks.handle(
          "slow",
          context -> {
            runs.incrementAndGet();
            started.countDown();
            return result;
          });
      // After 30 s, a waiting caller would ask again by itself.
      CompletionStage<TaskResult> submitted =
          tasks.submit(Task.of("slow")).toCompletableFuture().orTimeout(25, TimeUnit.SECONDS);
      started.await();

      fail(app, "auction-0", 0, new TaskFrame.Report(null));
      fail(app, "worker", 7, new TaskFrame.Leading(1, false));
      fail(app, "calls", 0, new TaskFrame.Answers(null));
      assertEquals("after", await(tasks.submit(Task.of("echo").payload("after"))).value().asUtf8());
      result.complete(Bytes.utf8("done").toArray());

      assertEquals("done", await(submitted).value().asUtf8());
      assertEquals(1, runs.get());
    }
  }

  /** Sends an actor a frame that makes it throw. */
  private static void fail(MeshOfOne app, String actor, int ledger, TaskFrame broken) {
    Adapter.toClassic(app.system())
        .actorSelection("/system/*/tasks/" + actor)
        .resolveOne(SOON)
        .toCompletableFuture()
        .join()
        .tell(new TaskMessage.Received(app.mesh().self(), ledger, broken), null);
  }
}
