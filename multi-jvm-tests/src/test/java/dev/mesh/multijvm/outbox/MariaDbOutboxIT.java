package dev.mesh.multijvm.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The outbox on MariaDB. */
@Tag("lane2")
class MariaDbOutboxIT extends OutboxCases {
  private MySqlServer server;

  @BeforeAll
  void startServer() throws Exception {
    server = start();
  }

  MySqlServer start() throws Exception {
    return MySqlServer.startMariaDb();
  }

  @AfterAll
  void stopServer() {
    if (server != null) {
      server.stop();
    }
  }

  @Test
  void relaysIfTheServerLogsStatements() throws Exception {
    logStatements();
    runsExactlyTheCommittedTasksInTheOrderOfTheirKeys(Place.PEER);
  }

  @Test
  @SuppressWarnings("JUnitMethodInvoked") // the same case, with another setting
  void waitsForNoOpenTransactionIfTheServerLogsStatements() throws Exception {
    logStatements();
    aRelayDoesNotWaitForTheRowOfAnOpenTransaction();
  }

  private void logStatements() throws SQLException {
    database = new Database(database.url() + "&sessionVariables=binlog_format=STATEMENT");
    assertEquals(
        List.of("1 STATEMENT"),
        database.column("SELECT CONCAT(@@log_bin + 0, ' ', @@binlog_format)"));
  }

  @Override
  Database createDatabase(String name) throws SQLException {
    return server.createDatabase(name);
  }

  @Override
  String tableOfTheManual() throws IOException {
    return sqlOfTheManual().get(1);
  }
}
