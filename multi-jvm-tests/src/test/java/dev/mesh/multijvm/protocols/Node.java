package dev.mesh.multijvm.protocols;

import static dev.mesh.testing.Patience.SOON;
import static dev.mesh.testing.Patience.scaledSecondsText;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.events.PeerMode;
import dev.mesh.peer.Peer;
import dev.mesh.peer.state.PeerState;
import dev.mesh.protocols.PeerId;
import dev.mesh.task.Task;
import dev.mesh.task.TaskResult;
import dev.mesh.task.TasksException;
import dev.mesh.testkit.MeshNodeSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;

/** One of the three peers, as a {@link Spec} sees it. The peer is named after its role. */
final class Node extends MeshNodeSpec {
  static final List<String> ROLES = List.of("a", "b", "c");

  static String settings(Path folder) {
    return """
    mesh {
      manage-cluster = on
      capabilities = [${mesh.peer-name}]
      gossip.interval = 200ms
      heartbeat { interval = 300ms, timeout = %s }
      pbft { trust-list = "%s", view-change-timeout = 500ms }
    }
    pekko.cluster {
      downing-provider-class = "dev.mesh.node.MeshDowningProvider"
      run-coordinated-shutdown-when-down = off
      jmx.enabled = off
      periodic-tasks-initial-delay = 200ms
      gossip-interval = 250ms
      leader-actions-interval = 250ms
    }
    """
        .formatted(scaledSecondsText(4), PbftSpec.trustList(folder));
  }

  /** Returns the file that a role creates when it has passed a spec. */
  static Path passed(Path folder, Spec spec, String role) {
    return folder.resolve(spec.name() + "." + role);
  }

  @Override
  protected void test() throws Exception {
    for (Spec spec : ProtocolsIT.SPECS) {
      awaitThreePeers();
      barrier(spec.name());
      spec.run(this);
      Files.createFile(passed(folder(), spec, myself().name()));
    }
  }

  private void awaitThreePeers() {
    get(mesh().ready());
    eventually(() -> {
      assertEquals(PeerMode.NORMAL, mesh().mode());
      assertEquals(ROLES.size(), state().reachable().size());
    });
  }

  PeerState state() {
    return Peer.get(typedSystem()).state();
  }

  PeerId id(String role) {
    return state().directory().peersCalled(role).get(0);
  }

  /** Like {@link #restart} for "c", but also waits until that peer has rejoined. */
  void restartC(Runnable meanwhile) throws IOException {
    restart("c", meanwhile);
    if (is("c")) {
      awaitThreePeers();
    }
    barrier("rejoined");
  }

  /**
   * Submits a task under a new id. A pause of one heartbeat interval makes a peer read-only for a
   * moment, so a task that is refused for that reason is submitted again.
   */
  CompletionStage<TaskResult> submit(Task task) {
    return submitUntilAccepted(task.id(UUID.randomUUID().toString()));
  }

  private CompletionStage<TaskResult> submitUntilAccepted(Task task) {
    return mesh()
        .tasks()
        .submit(task)
        .exceptionallyComposeAsync(
            failure ->
                isReadOnly(failure)
                    ? submitUntilAccepted(task)
                    : CompletableFuture.failedStage(failure),
            CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS));
  }

  private static boolean isReadOnly(Throwable failure) {
    return failure instanceof CompletionException
        ? isReadOnly(failure.getCause())
        : failure instanceof TasksException it && it.code() == TasksException.Code.READ_ONLY;
  }

  static void eventually(ThrowingRunnable assertion) {
    Awaitility.await().pollDelay(Duration.ZERO).atMost(SOON).untilAsserted(assertion);
  }

  static <T> T get(CompletionStage<T> stage) {
    return stage.toCompletableFuture().copy().orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join();
  }
}
