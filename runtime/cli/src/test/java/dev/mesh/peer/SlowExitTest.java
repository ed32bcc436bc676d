package dev.mesh.peer;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.mesh.Mesh;
import dev.mesh.cli.client.Ports;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Stops one of two peers, whose application is slow to exit the cluster. */
@Tag("lane2")
class SlowExitTest {
  /** More than twice the contact time-out. */
  private static final long EXIT_SECONDS = 7;

  @TempDir private Path folder;

  private Mesh start(int port, int seed) {
    return Mesh.builder(folder.resolve("peer-" + port))
        .seeds(2, "127.0.0.1:" + seed)
        .port(port)
        .set("mesh.replication.groups", 1)
        .start();
  }

  @Test
  void theOtherPeerKeepsItsActorSystem() throws Exception {
    int seed = Ports.free();
    try (Mesh first = start(seed, seed);
        Mesh second = start(Ports.free(), seed)) {
      first.ready().toCompletableFuture().get();
      second.ready().toCompletableFuture().get();
      // Of two clusters of one peer each, that of the lower id is the better one.
      boolean isFirstLower = first.self().compareTo(second.self()) < 0;
      Mesh leaving = isFirstLower ? first : second;
      Mesh staying = isFirstLower ? second : first;
      CoordinatedShutdown.get(leaving.system())
          .addTask(
              CoordinatedShutdown.PhaseClusterExiting(),
              "slow-hand-over",
              () ->
                  new CompletableFuture<Done>()
                      .completeOnTimeout(Done.getInstance(), EXIT_SECONDS, SECONDS));
      CompletableFuture<String> replacement = staying.mustBeReplaced().toCompletableFuture();

      leaving.close();

      assertNull(replacement.getNow(null));
    }
  }
}
