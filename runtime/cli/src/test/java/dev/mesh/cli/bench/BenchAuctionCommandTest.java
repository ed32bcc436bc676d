package dev.mesh.cli.bench;

import static dev.mesh.cli.node.TestNode.assertHas;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.bench.load.AuctionRun;
import dev.mesh.cli.client.Pause;
import dev.mesh.cli.node.TestNode;
import dev.mesh.client.Credentials;
import dev.mesh.client.RemoteMesh;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BenchAuctionCommandTest {
  private static final Duration TURN = Duration.ofMillis(300);

  @Test
  void refusesNumbersOutOfRange() {
    for (String option : List.of("--rounds 0", "--seconds 601", "--broken-seconds 0")) {
      assertHas(option, TestNode.command(2, "bench auction " + option));
    }
  }

  @Test
  @Tag("lane2")
  void breaksAndHealsAWorker(@TempDir Path folder) {
    try (TestNode peer = TestNode.start(folder, "")) {
      peer.mesh();
      AuctionRun run = new AuctionRun(new RemoteMesh(peer.client(Credentials.NONE)));
      AuctionRun.Figures healthy = run.turn(false, TURN);
      assertTrue(healthy.tasks() > 0);
      assertEquals(0, healthy.failedTries() + healthy.failedTasks());
      assertTrue(
          Pause.until(Duration.ofSeconds(20), 0, () -> run.turn(true, TURN).failedTries() > 0));
      assertTrue(run.healAfter(TURN).isPresent());
    }
  }
}
