package dev.mesh.multijvm;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.Mesh;
import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.testkit.ApplicationStarter;
import dev.mesh.testkit.MeshApplication;
import dev.mesh.testkit.TestClient;
import dev.mesh.workflow.Kind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three peers with 512 MiB of heap move 64 values of 16 MiB at once, in each role, beside small
 * tasks.
 */
@Tag("long")
class LargeValuesIT {
  private static final int COUNT = 64;
  private static final int BYTES = 16 << 20;
  private static final Duration PATIENCE = scaledSeconds(600);

  /** The handlers. Those that begin with {@code send} play the application. */
  static final class Application implements MeshApplication {
    @Override
    public void start(Mesh mesh) {
      Tasks tasks = mesh.tasks();
      mesh.workflows()
          .handle(Kind.of("result", Integer.class, byte[].class), (seed, steps) -> valueOf(seed));
      tasks.handle(
          "step",
          task -> {
            byte[] value = task.step("make", () -> valueOf(task.payloadAs(Integer.class)));
            task.sleep(Duration.ofMillis(1)); // the next run reads the value
            return checked(task, value);
          });
      tasks.handle("payload", task -> checked(task, task.payload()));
      tasks.handle("signal", task -> checked(task, task.signal("value")));
      mesh.workflows()
          .handle(Kind.of("send", String.class, String.class), (role, steps) -> send(tasks, role));
    }

    /** Lets all values wait in the ledgers, so that their handlers begin at once. */
    private static String send(Tasks tasks, String role) throws InterruptedException {
      Stages.await(tasks.pause(role));
      List<Integer> all = IntStream.range(0, COUNT).boxed().toList();
      Stages.await(
          Stages.inLots(all, 4, lot -> Stages.each(lot, i -> submit(tasks, role, role + i))));
      Stages.await(tasks.resume(role));
      List<Boolean> areRight =
          Stages.await(
              Stages.each(
                  all, i -> tasks.await(role + i, PATIENCE).thenApply(it -> isRight(it, role))));
      return "right: " + Collections.frequency(areRight, true);
    }

    private static CompletionStage<Boolean> submit(Tasks tasks, String role, String id) {
      Task task = Task.of(role, id.hashCode()).id(id);
      CompletionStage<?> sent =
          switch (role) {
            case "payload" -> tasks.enqueue(task.payload(Bytes.wrap(valueOf(id.hashCode()))));
            case "signal" -> tasks.signalOrStart(task, "value", "1", valueOf(id.hashCode()));
            default -> tasks.enqueue(task);
          };
      return sent.thenApply(any -> true);
    }

    private static boolean isRight(TaskView task, String role) {
      Bytes result = task.result().orElseThrow(() -> new IllegalStateException(task.toString()));
      return !role.equals("result") || result.equals(Bytes.wrap(valueOf(task.id().hashCode())));
    }

    private static CompletionStage<byte[]> checked(TaskContext task, byte[] value) {
      assertArrayEquals(valueOf(task.id().hashCode()), value);
      return CompletableFuture.completedStage(new byte[0]);
    }

    private static byte[] valueOf(int seed) {
      byte[] value = new byte[BYTES];
      new SplittableRandom(seed).nextBytes(value);
      return value;
    }
  }

  @Test
  @Timeout(1_800)
  void peersStayUpAndSmallTasksGoOn(@TempDir Path folder) {
    TestMesh.Host host =
        new TestMesh.Host("127.0.0.1", List.of("env", "_JAVA_OPTIONS=" + options()));
    try (TestMesh mesh =
        TestMesh.onHosts("LargeValuesIT", folder, Collections.nCopies(3, host), 3)) {
      mesh.startAll();
      List.of("result", "step", "payload", "signal").forEach(role -> move(mesh, role));
    }
  }

  private static void move(TestMesh mesh, String role) {
    TestClient client = mesh.peer(0).client();
    client.submit(TestClient.task(role, "send", role));
    LongSummaryStatistics millis = new LongSummaryStatistics();
    Awaitility.await()
        .atMost(PATIENCE)
        .until(() -> {
          mesh.peers().forEach(peer -> assertTrue(peer.jvm().isAlive(), peer.jvm()::logTail));
          millis.accept(timeSmallTask(client, "small-" + role + millis.getCount()));
          return client.task(role).body().has("ended");
        });
    JsonNode sent = client.task(role).body();
    assertTrue(sent.path("result").asText().contains("right: " + COUNT), sent::toString);
    System.out.println(role + ": small tasks in ms: " + millis);
  }

  private static long timeSmallTask(TestClient client, String id) {
    long startNanos = System.nanoTime();
    client.submit(TestClient.task(id, "echo", "small"));
    JsonNode task = client.get("/v1/tasks/" + id + "?wait=20s").body();
    assertEquals("completed", task.path("status").asText(), task::toString);
    return Duration.ofNanos(System.nanoTime() - startNanos).toMillis();
  }

  private static String options() {
    return "-Xmx512m -XX:+ExitOnOutOfMemoryError -Dmesh.replication.ledgers=4 -Dpekko.extensions.0=%s -Dmesh-testkit.applications.0=%s"
        .formatted(ApplicationStarter.class.getName(), Application.class.getName());
  }
}
