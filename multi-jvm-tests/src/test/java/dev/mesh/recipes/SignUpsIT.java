package dev.mesh.recipes;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.Mesh;
import dev.mesh.workflow.TaskOutbox;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses a real peer, because the kit has no outbox. */
@Tag("lane2")
class SignUpsIT {
  @Test
  void storesAUserAndTheWelcomeTogetherOrNotAtAll(@TempDir Path folder) throws SQLException {
    JdbcDataSource database = new JdbcDataSource();
    database.setURL("jdbc:h2:mem:sign_ups");
    List<String> welcomed = new CopyOnWriteArrayList<>();
    try (Mesh mesh = Mesh.start(folder);
        Connection connection = database.getConnection();
        Statement sql = connection.createStatement()) {
      sql.execute("CREATE TABLE users (email VARCHAR(100) PRIMARY KEY)");
      SignUps.register(mesh.workflows(), (id, email) -> welcomed.add(email));
      TaskOutbox stopped = mesh.workflows().outbox(database);
      stopped.close(); // submits nothing, like an application that dies after its commit

      SignUps.signUp(database, stopped, "ada");
      assertThrows(SQLException.class, () -> SignUps.signUp(database, stopped, "ada"));
      sql.execute("ALTER TABLE mesh_outbox RENAME TO missing");
      assertThrows(SQLException.class, () -> SignUps.signUp(database, stopped, "bob"));
      sql.execute("ALTER TABLE missing RENAME TO mesh_outbox");
      assertFalse(sql.executeQuery("SELECT 1 FROM users WHERE email = 'bob'").next());
      assertEquals(1, stopped.backlog().waiting());

      try (TaskOutbox next = mesh.workflows().outbox(database)) {
        await()
            .atMost(Duration.ofMinutes(1))
            .until(() -> next.backlog().waiting() == 0 && !welcomed.isEmpty());
      }
      assertEquals(List.of("ada"), welcomed);
    }
  }
}
