package dev.mesh.spring;

import dev.mesh.task.Task;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.TaskOutbox;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Enqueues tasks in Spring's current transaction. A task runs if, and only if, that transaction
 * commits.
 *
 * <pre>{@code
 * // in a @Transactional method
 * orders.save(order);
 * outbox.enqueue(SHIP.task(order));
 * }</pre>
 *
 * <p>The bean exists once another bean asks for it, and uses the primary {@code DataSource}. See
 * {@link TaskOutbox}. Thread-safe.
 */
public final class MeshOutbox implements AutoCloseable {

  private final DataSource database;
  private final TaskOutbox outbox;

  /** Opens the outbox of a database. */
  public MeshOutbox(Workflows workflows, DataSource database) throws SQLException {
    this.database = database;
    this.outbox = workflows.outbox(database);
  }

  /** Adds a task. The mesh knows the returned handle only a moment after the commit. */
  public <R> TaskHandle<R> enqueue(TypedTask<R> task) {
    return insert(connection -> outbox.enqueue(connection, task));
  }

  /** Adds a task of any kind, and returns its id. */
  public String enqueue(Task task) {
    return insert(connection -> outbox.enqueue(connection, task));
  }

  private <T> T insert(ConnectionCallback<T> insert) {
    return new JdbcTemplate(database)
        .execute(
            (Connection connection) -> {
              if (TransactionSynchronizationManager.isActualTransactionActive()
                  == connection.getAutoCommit()) {
                throw new IllegalTransactionStateException(
                    "the outbox's DataSource is not in the current transaction, or there is none and the connection does not commit by itself; enqueue the task in a transaction of that DataSource");
              } else if (TransactionSynchronizationManager.isSynchronizationActive()) {
                TransactionSynchronizationManager.registerSynchronization(
                    new TransactionSynchronization() {
                      @Override
                      public void afterCommit() {
                        outbox.wake();
                      }
                    });
              }
              return insert.doInConnection(connection);
            });
  }

  public TaskOutbox.Backlog backlog() throws SQLException {
    return outbox.backlog();
  }

  @Override
  public void close() {
    outbox.close();
  }
}
