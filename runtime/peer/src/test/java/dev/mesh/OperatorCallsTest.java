package dev.mesh;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.OperatorException.Reason;
import dev.mesh.protocols.PeerId;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The operator's calls at a mesh of one peer. */
class OperatorCallsTest {
  private static MeshOfOne application;
  private static Mesh mesh;

  @BeforeAll
  static void start(@TempDir Path folder) {
    application = MeshOfOne.start(folder, "mesh.replication { groups = 1, call-timeout = 60s }");
    mesh = application.mesh().ready().toCompletableFuture().join();
  }

  @AfterAll
  static void stop() {
    application.close();
  }

  @Test
  void theStatusShowsADrainedPeerUntilThatIsUndone() {
    mesh.drain(mesh.self()).toCompletableFuture().join();
    MeshStatus drained = awaitState(MeshStatus.State.DRAINING);
    assertEquals(mesh.self(), drained.peers().get(0).id());
    assertTrue(drained.problems().toString().contains("is drained"), drained.toString());
    assertFalse(drained.isSafeToStopOne());

    mesh.undrain(mesh.self()).toCompletableFuture().join();
    awaitState(MeshStatus.State.ACTIVE);
  }

  private static MeshStatus awaitState(MeshStatus.State state) {
    return await()
        .until(
            () -> mesh.status().toCompletableFuture().join(),
            it -> it.peers().get(0).state() == state && it.peers().get(0).isAnswering());
  }

  @Test
  void refusesAnUnknownPeer() {
    PeerId unknown = new PeerId("nobody");
    assertFails(Reason.UNKNOWN_PEER, "no peer 'nobody'", mesh.drain(unknown));
    assertFails(Reason.UNKNOWN_PEER, "no peer 'nobody'", mesh.leave(unknown));
    assertFails(Reason.UNKNOWN_PEER, "no peer 'nobody'", mesh.forget(Set.of(unknown)));
  }

  @Test
  void keepsTheLastPeer() {
    assertFails(Reason.REFUSED, "no other peer stays", mesh.leave(mesh.self()));
    assertFails(Reason.REFUSED, "still running", mesh.forget(Set.of(mesh.self())));
    assertFails(Reason.REFUSED, "no peer is named", mesh.forget(Set.of()));
  }

  private static void assertFails(Reason reason, String text, CompletionStage<?> call) {
    Throwable cause =
        assertThrows(CompletionException.class, call.toCompletableFuture()::join).getCause();
    assertEquals(reason, assertInstanceOf(OperatorException.class, cause).reason());
    assertTrue(cause.getMessage().contains(text), cause.getMessage());
  }
}
