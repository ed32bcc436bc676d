package dev.mesh.task.calls;

import static dev.mesh.testing.Patience.SOON;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.MeshOfOne;
import dev.mesh.task.Task;
import dev.mesh.task.TaskResult;
import dev.mesh.task.Tasks;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Holds up all uploads of this JVM, by keeping their threads busy. */
@Isolated
class WaitingResultsTest {
  private static final int RESULT_BYTES = 2 << 20;

  private static <T> T get(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(SOON.toSeconds(), TimeUnit.SECONDS);
  }

  @Test
  void aSmallTaskPassesTheResultsThatWaitForTheirUpload(@TempDir Path folder) throws Exception {
    CompletableFuture<Void> uploadsMayBegin = new CompletableFuture<>();
    AtomicInteger returned = new AtomicInteger();
    try (MeshOfOne app = MeshOfOne.start(folder, "mesh.tasks.slots = 1")) {
      Tasks tasks = get(app.mesh().ready()).tasks();
      tasks.handle(
          "render",
          context -> {
            returned.incrementAndGet();
            return CompletableFuture.completedStage(new byte[RESULT_BYTES]);
          });
      Transfers.THREADS.execute(uploadsMayBegin::join);
      Transfers.THREADS.execute(uploadsMayBegin::join);
      List<CompletionStage<TaskResult>> large =
          Stream.generate(() -> tasks.submit(Task.of("render"))).limit(2).toList();
      Awaitility.await().until(() -> returned.get() == 2);

      assertEquals("small", get(tasks.submit(Task.of("echo").payload("small"))).value().asUtf8());

      uploadsMayBegin.complete(null);
      for (CompletionStage<TaskResult> result : large) {
        assertEquals(RESULT_BYTES, get(result).value().length());
      }
    } finally {
      uploadsMayBegin.complete(null);
    }
  }
}
