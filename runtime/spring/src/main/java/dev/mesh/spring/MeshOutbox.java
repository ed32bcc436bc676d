package dev.mesh.spring;

import dev.mesh.task.Task;
import dev.mesh.task.service.TraceHeaders;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.TaskOutbox;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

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
  private final TransactionTemplate mandatory;

  /** Opens the outbox of a database. */
  public MeshOutbox(Workflows workflows, DataSource database) throws SQLException {
    // Through the proxy, the outbox's own queries would commit the caller's transaction.
    this.database =
        database instanceof TransactionAwareDataSourceProxy proxy
            ? proxy.getTargetDataSource()
            : database;
    this.outbox = workflows.outbox(this.database);
    this.mandatory = new TransactionTemplate(new DataSourceTransactionManager(this.database));
    mandatory.setPropagationBehavior(TransactionDefinition.PROPAGATION_MANDATORY);
  }

  /**
   * Adds a task; outside a transaction, at once. The mesh knows the returned handle only a moment
   * after the commit.
   *
   * @throws IllegalTransactionStateException if the current transaction is not one of the outbox's
   *     {@code DataSource}
   */
  public <R> TaskHandle<R> enqueue(TypedTask<R> task) {
    return insert(connection -> outbox.enqueue(connection, task.with(MeshOutbox::traced)));
  }

  /** Adds a task of any kind, and returns its id. */
  public String enqueue(Task task) {
    return insert(connection -> outbox.enqueue(connection, traced(task)));
  }

  /** Names the current span in the task, because another thread submits the task. */
  private static Task traced(Task task) {
    return TraceHeaders.traceOf(task)
        .map(
            it ->
                task.metadata(
                    task.metadata().withTrace(Optional.of(it.traceparent()), it.tracestate())))
        .orElse(task);
  }

  private <T> T insert(ConnectionCallback<T> insert) {
    boolean isInTransaction = TransactionSynchronizationManager.isActualTransactionActive();
    if (isInTransaction && !hasOwnTransaction()) {
      throw new IllegalTransactionStateException(
          "the current transaction is not one of the outbox's DataSource; enqueue the task in a transaction of that DataSource");
    } else if (TransactionSynchronizationManager.isSynchronizationActive()) {
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public void afterCommit() {
              outbox.wake();
            }
          });
    }
    return new JdbcTemplate(database)
        .execute(
            (Connection connection) -> {
              if (!isInTransaction && !connection.getAutoCommit()) {
                throw new IllegalTransactionStateException(
                    "there is no transaction, and the connection does not commit by itself; enqueue the task in a transaction");
              }
              return insert.doInConnection(connection);
            });
  }

  /**
   * Returns whether a transaction manager will commit this thread's connection. A mere query in
   * another transaction binds a connection, too, and a pool may turn auto-commit off for all.
   */
  private boolean hasOwnTransaction() {
    if (!(TransactionSynchronizationManager.getResource(database)
        instanceof ConnectionHolder bound)) {
      return false;
    } else if (!bound.isSynchronizedWithTransaction()) {
      return true; // JPA's manager lends its connection in this way
    }
    try {
      mandatory.executeWithoutResult(joined -> {});
      return true;
    } catch (IllegalTransactionStateException none) {
      return false;
    }
  }

  /** Counts the rows that wait, see {@link TaskOutbox#backlog}. */
  public TaskOutbox.Backlog backlog() throws SQLException {
    return outbox.backlog();
  }

  @Override
  public void close() {
    outbox.close();
  }
}
