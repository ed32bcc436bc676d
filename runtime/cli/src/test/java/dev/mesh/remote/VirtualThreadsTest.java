package dev.mesh.remote;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.typesafe.config.ConfigFactory;
import dev.mesh.cli.client.Ports;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorker;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.task.HandlerThreads;
import dev.mesh.task.service.TaskSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Checks virtual threads on this JDK, or on the later one that {@code MESH_TEST_JDK} names. */
@Tag("lane2")
class VirtualThreadsTest {
  @Test
  void anOlderJdkRefusesVirtualThreads() {
    assumeFalse(HandlerThreads.VIRTUAL.isAvailable());
    RemoteMesh mesh = RemoteMesh.at("http://127.0.0.1:" + Ports.free());
    List<Executable> doors =
        List.of(
            () -> RemoteWorker.of(mesh, WorkerOptions.DEFAULT, HandlerThreads.VIRTUAL),
            () -> RemoteWorkflows.of(mesh, WorkerOptions.DEFAULT, HandlerThreads.VIRTUAL),
            () ->
                TaskSettings.of(
                    ConfigFactory.parseString("mesh.tasks.virtual-threads = on")
                        .withFallback(ConfigFactory.load())));
    for (Executable door : doors) {
      String message = assertThrows(RuntimeException.class, door).getMessage();
      assertTrue(message.contains("need JDK 21 or later, and this is JDK"), message);
    }
  }

  /** With a single carrier, any wait that pins its thread stops the run before JDK 24. */
  @Test
  void handlersAndStepsShareOneCarrier(@TempDir Path folder) throws Exception {
    String later = System.getenv("MESH_TEST_JDK");
    assumeTrue(later != null || HandlerThreads.VIRTUAL.isAvailable(), "needs JDK 21 or later");
    Path jdk = Path.of(later != null ? later : System.getProperty("java.home"));
    Path log = folder.resolve("log");
    Process run =
        new ProcessBuilder(
                jdk.resolve("bin/java").toString(),
                "-Xmx256m",
                "-XX:TieredStopAtLevel=1",
                "-Djdk.virtualThreadScheduler.parallelism=1",
                "-Djdk.virtualThreadScheduler.maxPoolSize=1",
                "-cp",
                System.getProperty("java.class.path"),
                VirtualThreadsRun.class.getName(),
                folder.resolve("data").toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      boolean hasEnded = run.waitFor(scaledSeconds(100).toSeconds(), TimeUnit.SECONDS);
      assertTrue(hasEnded, Files.readString(log));
      assertEquals(0, run.exitValue(), Files.readString(log));
    } finally {
      run.destroyForcibly().waitFor();
    }
  }
}
