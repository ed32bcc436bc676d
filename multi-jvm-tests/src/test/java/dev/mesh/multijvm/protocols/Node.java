package dev.mesh.multijvm.protocols;

import static dev.mesh.testing.Patience.SOON;
import static dev.mesh.testing.Patience.scaledSecondsText;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.events.PeerMode;
import dev.mesh.groups.calls.GroupChangeException;
import dev.mesh.peer.Peer;
import dev.mesh.peer.state.PeerState;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.protocols.MeshException;
import dev.mesh.protocols.PeerId;
import dev.mesh.task.Task;
import dev.mesh.task.TaskResult;
import dev.mesh.testkit.MeshNodeSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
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
      # With a shorter interval, the others would remove a busy peer as one with bad links.
      heartbeat { interval = 3s, timeout = %s }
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
        .formatted(scaledSecondsText(10), PbftSpec.trustList(folder));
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

  /** Submits a task under a new id, so that it is safe to {@link #repeat} the call. */
  CompletionStage<TaskResult> submit(Task task) {
    Task named = task.id(UUID.randomUUID().toString());
    return repeat(() -> mesh().tasks().submit(named));
  }

  /**
   * Repeats a call after a temporary failure. A pause of one heartbeat interval makes a peer
   * read-only for a moment, and a leader may change while a call is under way.
   */
  <T> CompletionStage<T> repeat(Supplier<CompletionStage<T>> call) {
    return OpenCalls.get(typedSystem())
        .repeat(Duration.ofMillis(100))
        .within(SOON.dividedBy(2)) // ends before get() does, so that the last failure is reported
        .whileFailing(Node::isTemporary, call);
  }

  private static boolean isTemporary(Throwable failure) {
    return failure instanceof GroupChangeException
        || (failure instanceof MeshException it && it.isTemporary());
  }

  static void eventually(ThrowingRunnable assertion) {
    Awaitility.await().pollDelay(Duration.ZERO).atMost(SOON).untilAsserted(assertion);
  }

  static <T> T get(CompletionStage<T> stage) {
    return stage.toCompletableFuture().copy().orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join();
  }
}
