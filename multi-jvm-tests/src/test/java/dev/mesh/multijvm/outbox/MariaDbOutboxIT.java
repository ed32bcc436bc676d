package dev.mesh.multijvm.outbox;

import java.io.IOException;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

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

  @Override
  Database createDatabase(String name) throws SQLException {
    return server.createDatabase(name);
  }

  @Override
  String tableOfTheManual() throws IOException {
    return sqlOfTheManual().get(1);
  }
}
