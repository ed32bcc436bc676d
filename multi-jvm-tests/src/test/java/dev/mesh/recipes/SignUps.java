package dev.mesh.recipes;

import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskOutbox;
import dev.mesh.workflow.Workflows;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;

/** The recipe "Outbox". */
class SignUps {
  interface Mailer {
    void welcome(String key, String email);
  }

  static final Kind<String, Void> WELCOME = Kind.job("welcome", String.class, Void.class);

  static void register(Workflows workflows, Mailer mailer) {
    workflows.handleJob(
        WELCOME,
        (email, job) -> {
          mailer.welcome(job.idempotencyKey(), email);
          return null;
        });
  }

  static void signUp(DataSource database, TaskOutbox outbox, String email) throws SQLException {
    try (Connection connection = database.getConnection()) {
      connection.setAutoCommit(false);
      try (var insert = connection.prepareStatement("INSERT INTO users (email) VALUES (?)")) {
        insert.setString(1, email);
        insert.executeUpdate();
        outbox.enqueue(connection, WELCOME.task(email));
        connection.commit();
      } catch (SQLException | RuntimeException e) {
        connection.rollback();
        throw e;
      }
    }
  }
}
