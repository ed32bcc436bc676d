package dev.mesh.multijvm.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.testkit.ChildJvm;
import dev.mesh.workflow.TaskOutbox;
import dev.mesh.workflow.TypedTask;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The outbox on PostgreSQL, also with an application that is killed. */
@Tag("lane2")
class PostgresOutboxIT extends OutboxCases {
  private static final int KILLED = 128 + 9;

  private PostgresServer server;

  @BeforeAll
  void startServer() throws Exception {
    server = PostgresServer.start();
  }

  @AfterAll
  void stopServer() {
    if (server != null) {
      server.stop();
    }
  }

  @Override
  Database createDatabase(String name) throws SQLException {
    return server.createDatabase(name);
  }

  /** A relay of release 0.4 deletes its rows in a transaction, and may freeze before the commit. */
  @Test
  void passesTheRowsThatAFrozenRelayHasLocked() throws Exception {
    TaskOutbox stopped = at(Place.PEER).outbox(database.source());
    stopped.close();
    commit(
        stopped,
        IntStream.range(0, 100)
            .mapToObj(i -> runs.task("t" + i, "k" + i))
            .toArray(TypedTask<?>[]::new));
    try (Connection frozen = database.begin()) {
      Database.execute(frozen, "DELETE FROM mesh_outbox");
      try (TaskOutbox outbox = at(Place.PEER).outbox(database.source())) {
        commit(outbox, runs.task("behind"));
        soon().until(() -> runs.labels().contains("behind") && outbox.backlog().waiting() == 100);
      }
    }
  }

  @Test
  void runsWhatAKilledApplicationHasCommittedOnce() throws Exception {
    List<String> arguments = List.of(meshUrl(), database.url(), runs.kind.name());
    // The log is appended to, so the line of an earlier run must not count.
    String test = "PostgresOutboxIT-" + System.currentTimeMillis();
    try (ChildJvm application =
        ChildJvm.startTest(List.of(), test, DoomedApplication.class, List.of(), arguments)) {
      soon().until(application::logTail, log -> log.contains(DoomedApplication.READY));
      application.signal("KILL");
      assertEquals(KILLED, application.awaitExit(Duration.ofSeconds(30)));
    }
    List<String> left = database.waitingIds();
    assertEquals(3, left.size(), left::toString);
    soon().until(runs::labels, List.of("submitted")::equals);
    left.subList(1, 3).forEach(this::assertUnknown);

    try (TaskOutbox successor = at(Place.PEER).outbox(database.source())) {
      soon().until(() -> successor.backlog().waiting() == 0);
    }
    left.forEach(id -> at(Place.PEER).task(runs.kind, id).result());
    assertEquals(List.of("committed", "committed-without-key", "submitted"), sorted(runs.labels()));
    assertUnknown(runs.task("uncommitted", "a").untyped().id());
  }
}
