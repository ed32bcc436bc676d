package dev.mesh.multijvm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mesh.multijvm.support.TaskChecks;
import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestPeer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a mesh of two ordinary peers and a witness: a peer that holds replicas but runs no tasks.
 */
@Tag("long")
class WitnessIT {
  @Test
  void carriesWritesFromOneMachineToTheOtherAndRunsNoTasks(@TempDir Path folder) {
    try (TestMesh mesh = TestMesh.withWitness("WitnessIT", folder).startAll()) {
      PeerProcess witness = mesh.peer(2);
      mesh.peer(0).kill();
      List<String> ids = IntStream.range(0, 30).mapToObj(i -> "t" + i).toList();
      for (String id : ids) {
        await()
            .atMost(TestPeer.TIMEOUT)
            .pollDelay(Duration.ZERO)
            .until(() ->
                witness
                        .client()
                        .submit(TestClient.task(id, "echo", id).put("placement", "hash"))
                        .status()
                    < 300);
      }
      TaskChecks.awaitCompleted(witness.client(), ids);
      mesh.peer(1).kill(); // now only the witness has these tasks
      mesh.peer(0).start();
      mesh.peer(0).awaitHealth("ok");
      TaskChecks.awaitCompleted(mesh.peer(0).client(), ids);
      Set<String> survivor = Set.of(mesh.peer(0).client().id());
      await("the witness hands over")
          .atMost(TestPeer.TIMEOUT)
          .until(() -> Set.copyOf(mesh.peer(0).client().leaders().values()), survivor::equals);
      assertFalse(
          Files.exists(witness.executionLog()) && witness.executionLog().toFile().length() > 0);
    }
  }
}
