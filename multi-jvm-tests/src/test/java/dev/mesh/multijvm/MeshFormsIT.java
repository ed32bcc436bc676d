package dev.mesh.multijvm;

import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.Mesh;
import dev.mesh.events.PeerMode;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.task.Task;
import dev.mesh.task.TaskResult;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.TasksException;
import dev.mesh.testkit.MeshNodeSpec;
import dev.mesh.testkit.MultiNodeRun;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Embeds the mesh in three actor systems, and cuts and restores the links of one of them. */
@Tag("long")
class MeshFormsIT {
  private static final List<String> ROLES = List.of("a", "b", "c");
  private static final String SETTINGS =
      """
      mesh.manage-cluster = on
      # Few slots, so that all peers get tasks.
      mesh.tasks.slots = 2
      pekko.cluster {
        downing-provider-class = "dev.mesh.node.MeshDowningProvider"
        run-coordinated-shutdown-when-down = off
        down-removal-margin = 1s
      }
      """;

  @Test
  void theMajorityKeepsWorkingAndTheMinorityRejoins(@TempDir Path folder) {
    MultiNodeRun.of(Peer.class, ROLES).settings(SETTINGS).run(folder);
  }

  /** One of the three peers. Peer "c" is cut off. */
  static final class Peer extends MeshNodeSpec {
    private static final String KIND = "shout";
    private static final int TASKS = 60;

    /**
     * Reaches 0 when this peer has started a task. No handler returns before all peers have started
     * one.
     */
    private final CountDownLatch working = new CountDownLatch(1);

    private final CompletableFuture<Void> released = new CompletableFuture<>();

    private Mesh mesh;

    @Override
    protected void test() throws Exception {
      joinMesh();
      barrier("formed");
      runATaskAtEachPeer();
      barrier("worked");
      if (is("a")) {
        isolate("c");
      }
      barrier("isolated");
      if (is("c")) {
        checkMinority();
      } else {
        checkMajority();
      }
      barrier("parted");
      if (is("a")) {
        heal("c");
      } else if (is("c")) {
        get(mesh.mustBeReplaced());
      }
      restart("c", () -> {});
      if (is("c")) {
        joinMesh();
        readTasksOfTheMajority();
      }
      await().atMost(SOON).until(() -> members() == 3);
      barrier("healed");
      if (is("c")) {
        runTasks("after");
      }
      barrier("done");
    }

    private void joinMesh() throws Exception {
      mesh = get(mesh().ready());
      mesh.tasks()
          .handle(
              KIND,
              task -> {
                working.countDown();
                Bytes answer = Bytes.utf8(Bytes.wrap(task.payload()).asUtf8() + "!");
                return released.thenApply(go -> answer.toArray());
              });
      awaitMode(PeerMode.NORMAL);
      await().atMost(SOON).until(() -> members() == 3);
    }

    /** Runs tasks such that no task ends before each peer has started one. */
    private void runATaskAtEachPeer() throws Exception {
      List<CompletableFuture<TaskResult>> submitted = is("a") ? submit("before") : List.of();
      assertTrue(working.await(SOON.toSeconds(), TimeUnit.SECONDS), "this peer got no task");
      barrier("working");
      released.complete(null);
      Set<PeerId> workers =
          results(submitted).stream()
              .flatMap(done -> done.peer().stream())
              .collect(Collectors.toSet());
      assertEquals(is("a") ? 3 : 0, workers.size());
    }

    private void checkMajority() throws Exception {
      await().atMost(SOON).until(() -> members() == 2);
      if (is("a")) {
        runTasks("meanwhile");
      }
    }

    /**
     * Checks that the minority refuses writes, and marks its reads as stale. The test conductor
     * cuts only Pekko remoting, not the streams between replicas, so only the peer's read-only mode
     * stops the writes.
     */
    private void checkMinority() throws Exception {
      awaitMode(PeerMode.READ_ONLY);
      TasksException refused = refusal("minority");
      assertEquals(TasksException.Code.READ_ONLY, refused.code());
      assertTrue(refused.outcomeKnown());
      TaskView known = get(mesh.tasks().get("before-0"));
      assertTrue(known.stale());
      assertEquals(TaskStatus.COMPLETED, known.status());
    }

    private TasksException refusal(String id) {
      ExecutionException refused =
          assertThrows(ExecutionException.class, () -> get(mesh.tasks().enqueue(task(id, 0))));
      return (TasksException) refused.getCause();
    }

    /**
     * Checks that this peer can read the tasks that completed while it was cut off, and that they
     * are not stale.
     */
    private void readTasksOfTheMajority() throws Exception {
      for (int i = 0; i < TASKS; i++) {
        TaskView view = get(mesh.tasks().get("meanwhile-" + i));
        assertEquals(TaskStatus.COMPLETED, view.status());
        assertFalse(view.stale());
      }
    }

    private void runTasks(String prefix) throws Exception {
      assertEquals(prefix + "!", results(submit(prefix)).get(0).value().asUtf8());
    }

    private List<CompletableFuture<TaskResult>> submit(String prefix) {
      return IntStream.range(0, TASKS)
          .mapToObj(i -> mesh.tasks().submit(task(prefix, i)).toCompletableFuture())
          .toList();
    }

    private static List<TaskResult> results(List<CompletableFuture<TaskResult>> submitted)
        throws Exception {
      get(CompletableFuture.allOf(submitted.toArray(CompletableFuture<?>[]::new)));
      return submitted.stream().map(CompletableFuture::join).toList();
    }

    private static Task task(String prefix, int number) {
      return Task.of(KIND).id(prefix + "-" + number).payload(prefix);
    }

    private void awaitMode(PeerMode mode) {
      await().atMost(SOON).untilAsserted(() -> assertEquals(mode, mesh.mode()));
    }

    private static <T> T get(CompletionStage<T> stage) throws Exception {
      return stage.toCompletableFuture().get(SOON.toSeconds(), TimeUnit.SECONDS);
    }
  }
}
