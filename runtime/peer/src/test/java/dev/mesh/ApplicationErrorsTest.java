package dev.mesh;

import static dev.mesh.testing.Patience.SOON;
import static dev.mesh.testing.Patience.scaledSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.peer.Peer;
import dev.mesh.protocols.Bytes;
import dev.mesh.statemachine.Replicated;
import dev.mesh.statemachine.ReplicatedMachine;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An application's code overflows the stack, or its tasks form a long chain. The peer goes on. */
@Tag("lane2")
class ApplicationErrorsTest {

  @TempDir static Path folder;
  private static MeshOfOne app;
  private static Tasks tasks;

  @BeforeAll
  static void start() throws Exception {
    app = MeshOfOne.start(folder, "pekko.jvm-exit-on-fatal-error = off");
    tasks = get(app.mesh().ready()).tasks();
  }

  @AfterAll
  static void stop() {
    app.close();
  }

  @Test
  void failsOnlyTheTaskWhoseHandlerThrowsAnError() throws Exception {
    for (Error error :
        List.of(new StackOverflowError(), new NoClassDefFoundError("A"), new AssertionError())) {
      String name = error.getClass().getSimpleName();
      tasks.handle(
          name,
          context -> {
            throw error;
          });
      tasks.handle(name + "-later", context -> CompletableFuture.failedStage(error));
      for (String kind : List.of(name, name + "-later")) {
        TaskView ended = run(Task.of(kind).retries(0));
        assertEquals(TaskStatus.FAILED, ended.status());
        assertTrue(ended.error().orElseThrow().contains(name), ended::toString);
      }
    }
    assertEquals(TaskStatus.COMPLETED, run(Task.of("echo")).status());
  }

  @Test
  void stopsOnlyTheGroupWhoseMachineOverflowsTheStack() throws Exception {
    Replicated group = get(app.mesh().replicate("overflowing", Overflowing::new));
    ExecutionException refusal =
        assertThrows(ExecutionException.class, () -> get(group.read(Bytes.utf8("a"))));
    assertTrue(refusal.getMessage().contains("StackOverflowError"), refusal::getMessage);

    int groups = Peer.get(app.system()).state().groupsLed().size();
    group.propose(Bytes.utf8("a"));
    Awaitility.await().until(() -> Peer.get(app.system()).state().groupsLed().size() < groups);
    assertEquals(TaskStatus.COMPLETED, run(Task.of("echo")).status());
  }

  @Test
  void failsALongChainOfTasksWithoutRecursion() throws Exception {
    int length = 5_000;
    get(tasks.enqueue(Task.of("nobody").id("link-0")));
    get(
        tasks.enqueueAll(
            IntStream.range(1, length)
                .mapToObj(i -> Task.of("nobody").id("link-" + i).after("link-" + (i - 1)))
                .toList()));
    get(tasks.cancel("link-0"));
    assertEquals(TaskStatus.FAILED, get(tasks.await("link-" + (length - 1), SOON)).status());
  }

  private static TaskView run(Task task) throws Exception {
    get(tasks.enqueue(task));
    return get(tasks.await(task.id(), SOON));
  }

  private static <T> T get(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(scaledSeconds(120).toSeconds(), TimeUnit.SECONDS);
  }

  private static final class Overflowing implements ReplicatedMachine {
    @Override
    public Bytes apply(Bytes command) {
      throw new StackOverflowError();
    }

    @Override
    public Bytes query(Bytes query) {
      throw new StackOverflowError();
    }

    @Override
    public void writeSnapshot(OutputStream out) {}

    @Override
    public void readSnapshot(InputStream in) {}
  }
}
