package dev.mesh.multijvm.outbox;

import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.workflow.TaskOutbox;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;

/**
 * An application that brings tasks to each moment at which a crash matters, and waits to be killed.
 * Its arguments are the mesh's URL, the database's URL, and the kind.
 */
public final class DoomedApplication {
  static final String READY = "ready to be killed";

  private DoomedApplication() {}

  public static void main(String[] arguments) throws SQLException {
    Database database = new Database(arguments[1]);
    Runs runs = new Runs(arguments[2]);
    CompletableFuture<Void> relayStands = new CompletableFuture<>();
    CompletableFuture<Void> never = new CompletableFuture<>();
    Database.Watcher standStill =
        sql -> {
          if (sql.startsWith("DELETE")) {
            relayStands.complete(null);
            never.join();
          }
        };
    try (TaskOutbox outbox = RemoteWorkflows.at(arguments[0]).outbox(database.source(standStill));
        Connection connection = database.begin()) {
      outbox.enqueue(connection, runs.task("submitted", "a"));
      connection.commit();
      relayStands.join();

      outbox.enqueue(connection, runs.task("committed", "a"));
      outbox.enqueue(connection, runs.task("committed-without-key"));
      connection.commit();

      outbox.enqueue(connection, runs.task("uncommitted", "a"));
      System.out.println(READY);
      never.join();
    }
  }
}
