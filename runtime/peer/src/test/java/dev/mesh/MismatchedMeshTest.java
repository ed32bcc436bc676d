package dev.mesh;

import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.mesh.peer.Peer;
import java.nio.file.Path;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The number of groups is fixed when a mesh is founded. */
class MismatchedMeshTest {

  @TempDir Path folder;

  private void withMesh(String numbers, Consumer<Mesh> work) {
    String settings = "pekko.loglevel = OFF, mesh.replication.groups = 2\n" + numbers;
    try (MeshOfOne application = MeshOfOne.start(folder, settings)) {
      work.accept(application.mesh());
    }
  }

  private static <T> T result(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join();
  }

  private void assertFails(String numbers, String message) {
    withMesh(
        numbers,
        mesh -> {
          Throwable failure = result(mesh.failed());
          assertInstanceOf(IllegalStateException.class, failure);
          assertEquals(message, failure.getMessage());
        });
  }

  @Test
  void aPeerWithAnotherNumberOfGroupsFailsAndNamesTheSettingToCorrect() {
    withMesh(
        "", mesh -> await().until(() -> Peer.get(mesh.system()).state().directory().isFounded()));
    assertFails(
        "mesh.replication.groups = 4",
        "mesh.replication.groups = 4 at this peer, but the mesh was founded with 2; set it to 2");
  }
}
