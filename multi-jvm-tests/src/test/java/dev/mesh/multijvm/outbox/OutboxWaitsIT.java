package dev.mesh.multijvm.outbox;

import static dev.mesh.multijvm.outbox.OutboxCases.soon;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.Mesh;
import dev.mesh.cli.client.Ports;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.workflow.TaskOutbox;
import dev.mesh.workflow.Workflows;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The outbox at a mesh that is sealed, or has no room for a kind. */
@Tag("lane2")
class OutboxWaitsIT {
  private static Mesh mesh;
  private static Workflows outside;

  @BeforeAll
  static void start(@TempDir Path folder) {
    int httpPort = Ports.free();
    mesh =
        Mesh.builder(folder)
            .port(Ports.free())
            .httpPort(httpPort)
            .set("mesh.replication.groups", 1)
            .set("mesh.tasks.max-open-bytes", "4MiB")
            .start();
    outside = RemoteWorkflows.at("http://127.0.0.1:" + httpPort);
  }

  @AfterAll
  static void stop() {
    outside.close();
    mesh.close();
  }

  @ParameterizedTest
  @EnumSource
  void rowsWaitWhileTheMeshIsSealed(OutboxCases.Place place, @TempDir Path backups)
      throws Exception {
    Runs runs = handled("sealed-" + place);
    Database database = databaseOf(runs);
    Workflows workflows = place == OutboxCases.Place.PEER ? mesh.workflows() : outside;
    workflows.start(runs.task("before")).result();
    mesh.backUpFinal(backups, Duration.ZERO);
    AtomicInteger tries = new AtomicInteger();
    Database.Watcher counter = sql -> tries.addAndGet(sql.endsWith(":new'") ? 1 : 0);
    try (TaskOutbox outbox = workflows.outbox(database.source(counter));
        Connection connection = database.begin()) {
      try {
        outbox.enqueue(connection, runs.task("one", "a"));
        outbox.enqueue(connection, runs.task("two", "a"));
        connection.commit();
        soon().until(() -> tries.get() > 2);
        assertEquals(
            List.of(2L, 0L), List.of(outbox.backlog().waiting(), outbox.backlog().refused()));
      } finally {
        mesh.unseal().toCompletableFuture().join();
      }
      soon().until(runs::labels, List.of("before", "one", "two")::equals);
    }
  }

  @Test
  void aKindWithoutRoomDoesNotHoldBackOthers() throws Exception {
    Runs full = new Runs("full");
    Runs other = handled("other");
    Database database = databaseOf(other);
    try (TaskOutbox outbox = outside.outbox(database.source());
        Connection connection = database.begin()) {
      for (int i = 0; i < 400; i++) {
        outbox.enqueue(connection, full.padded("t" + i, 30_000));
      }
      outbox.enqueue(connection, other.task("behind"));
      connection.commit();
      soon().until(other::labels, List.of("behind")::equals);
      assertTrue(outbox.backlog().waiting() > 200, outbox.backlog().toString());
    }
  }

  private static Runs handled(String kind) {
    Runs runs = new Runs(kind);
    runs.handleAt(mesh.workflows());
    return runs;
  }

  private static Database databaseOf(Runs runs) {
    return new Database("jdbc:h2:mem:waits_%s;DB_CLOSE_DELAY=-1".formatted(runs.kind.name()));
  }
}
