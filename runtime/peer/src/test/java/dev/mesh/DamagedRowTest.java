package dev.mesh;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;

import dev.mesh.persistence.store.Store;
import dev.mesh.task.Task;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A running leader meets a row that its disk has damaged, and the status says so. */
@Tag("lane2")
class DamagedRowTest {
  private static final int PAYLOAD_BYTES = 150_000;

  @TempDir private Path folder;
  private MeshOfOne application;
  private Mesh mesh;

  @BeforeEach
  void start() {
    application = MeshOfOne.start(folder, "mesh { replication.groups = 1, store.max-log = 8 MiB }");
    mesh = application.mesh().ready().toCompletableFuture().join();
  }

  @AfterEach
  void stop() {
    application.close();
  }

  @Test
  void inThePayloadForAWorker() throws IOException {
    fillAndDamageBlobFiles();
    handle();

    awaitFinding();
  }

  @Test
  void inTheResultForAClient() throws IOException {
    handle();
    fillAndDamageBlobFiles();
    mesh.tasks().get("t0");

    awaitFinding();
  }

  private void handle() {
    mesh.tasks()
        .handle("copy", byte[].class, input -> CompletableFuture.completedStage(input.payload()));
  }

  private void fillAndDamageBlobFiles() throws IOException {
    Random random = new Random(1);
    for (int i = 0; blobFiles().size() < 2; i++) { // the first is whole once a second exists
      byte[] payload = new byte[PAYLOAD_BYTES];
      random.nextBytes(payload);
      mesh.tasks().enqueue(Task.of("copy", payload).id("t" + i)).toCompletableFuture().join();
    }
    try (RandomAccessFile file = new RandomAccessFile(blobFiles().get(0), "rw")) {
      for (long at = 1_000; at < file.length() - 1_000; at += 10_000) {
        file.seek(at);
        file.writeLong(0);
      }
    }
  }

  private List<File> blobFiles() {
    return Stream.of(folder.resolve(Store.FILES).toFile().listFiles())
        .filter(it -> it.getName().endsWith(".blob"))
        .sorted()
        .toList();
  }

  private void awaitFinding() {
    await()
        .atMost(scaledSeconds(30))
        .until(
            () -> mesh.status().toCompletableFuture().join().problems().toString(),
            problems -> problems.contains("are damaged"));
  }
}
