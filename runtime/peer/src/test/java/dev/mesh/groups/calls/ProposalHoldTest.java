package dev.mesh.groups.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mesh.MeshOfOne;
import dev.mesh.memory.Memory;
import dev.mesh.persistence.Stages;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProposalHoldTest {
  @TempDir private Path folder;

  @Test
  void writesWaitUntilAHoldEndsOrExpiresAndReadsGoOn() throws InterruptedException {
    try (MeshOfOne app = MeshOfOne.start(folder, "")) {
      Stages.await(app.mesh().ready());
      Memory memory = app.mesh().memory("held");
      ProposalHold hold = ProposalHold.get(app.system());
      Stages.await(memory.add("n", 1));

      hold.begin(Duration.ofHours(1));
      CompletableFuture<?> write = memory.add("n", 1).toCompletableFuture();
      for (int read = 0; read < 200; read++) {
        assertEquals(1, Stages.await(memory.get("n")).orElseThrow().version());
      }
      assertFalse(write.isDone());
      hold.end();
      write.join();

      hold.begin(Duration.ofMillis(100));
      Stages.await(memory.add("n", 1));
      assertEquals(3, Stages.await(memory.get("n")).orElseThrow().version());
    }
  }
}
