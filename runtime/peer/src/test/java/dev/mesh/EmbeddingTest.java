package dev.mesh;

import static dev.mesh.testing.Patience.SOON;
import static java.util.concurrent.CompletableFuture.completedStage;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import dev.mesh.backup.Restore;
import dev.mesh.memory.Memory;
import dev.mesh.peer.settings.MeshSettings;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.Stages;
import dev.mesh.task.Task;
import dev.mesh.task.TaskResult;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An application embeds the mesh in its actor system, as the manual shows. */
class EmbeddingTest {
  private record Sum(int a, int b) {}

  @TempDir Path folder;

  @Test
  void runsATaskOfTheApplicationsOwnKind() {
    try (MeshOfOne app = MeshOfOne.start(folder, "")) {
      Mesh mesh = app.mesh();
      mesh.tasks()
          .handle(
              "add", Sum.class, input -> completedStage(input.payload().a() + input.payload().b()));
      TaskResult result =
          mesh.tasks()
              .submit(Task.of("add", new Sum(2, 3)))
              .toCompletableFuture()
              .orTimeout(SOON.toSeconds(), TimeUnit.SECONDS)
              .join();
      assertEquals(5, result.as(Integer.class));
    }
  }

  @Test
  void continuesFromItsOwnBackup() throws IOException, InterruptedException {
    Path backup;
    long lost;
    try (MeshOfOne app = MeshOfOne.start(folder.resolve("old"), "")) {
      Stages.await(app.mesh().tasks().enqueue(Task.of("later").id("kept")));
      Stages.await(app.mesh().memory("config").put("kept", new byte[1]));
      backup =
          await()
              .ignoreException(ReplicatedLogException.class)
              .until(() -> app.mesh().backUp(folder.resolve("backups")), any -> true);
      lost = Stages.await(app.mesh().memory("config").put("lost", new byte[1]));
    }
    Restore.into(folder.resolve("new"), "peer", backup);
    try (MeshOfOne app = MeshOfOne.start(folder.resolve("new"), "")) {
      assertEquals("later", Stages.await(app.mesh().tasks().get("kept")).kind());
      Memory memory = app.mesh().memory("config");
      long version = Stages.await(memory.put("new", new byte[1]));
      assertTrue(version > lost, "a version repeats");
      for (long since : List.of(lost, version + 1)) {
        var watch = memory.watch("", Optional.of(since)).map(it -> it.kind() + " " + it.key());
        assertEquals(
            List.of("RESTART ", "PUT kept", "PUT new", "READY "),
            Stages.await(watch.take(4).runWith(Sink.seq(), app.system())));
      }
    }
  }

  @Test
  void refusesARemotingFrameThatIsTooSmall() {
    Config config =
        ConfigFactory.parseString("pekko.remote.artery.advanced.maximum-frame-size = 256 KiB")
            .withFallback(ConfigFactory.load());
    ConfigException refusal =
        assertThrows(ConfigException.class, () -> MeshSettings.of(config).checkFrameSize(config));
    assertTrue(refusal.getMessage().contains("maximum-frame-size"), refusal.getMessage());
  }
}
