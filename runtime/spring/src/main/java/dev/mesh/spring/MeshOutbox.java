package dev.mesh.spring;

import dev.mesh.spring.LateTasks.AutoCommit;
import dev.mesh.task.Task;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.TaskOutbox;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;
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
 * <p>The outbox never commits. After the end of a transaction, as in a {@code
 * TransactionalEventListener}, only a pool's auto-commit stores a task, so {@link #enqueue} refuses
 * it or warns. Use {@code REQUIRES_NEW} or the phase {@code BEFORE_COMMIT} there.
 *
 * <p>The bean exists if another bean asks for it, even a lazy one, and uses the primary {@code
 * DataSource}. See {@link TaskOutbox}. Thread-safe.
 */
public final class MeshOutbox implements AutoCloseable {

  private final DataSource database;
  private final OutboxRoutes routes;
  private final LateTasks lateTasks;
  private final TransactionTemplate mandatory;

  /** Opens the outbox of a database. */
  public MeshOutbox(Workflows workflows, DataSource database) throws SQLException {
    // Through the proxy, the outbox's own queries would commit the caller's transaction.
    this.database =
        database instanceof TransactionAwareDataSourceProxy proxy
            ? proxy.getTargetDataSource()
            : database;
    this.routes = new OutboxRoutes(workflows, this.database);
    this.lateTasks = new LateTasks(this.database);
    DataSourceTransactionManager manager = new DataSourceTransactionManager(this.database);
    // Otherwise a join after the commit would clear what this thread knows of its transaction.
    manager.setTransactionSynchronization(DataSourceTransactionManager.SYNCHRONIZATION_NEVER);
    this.mandatory = new TransactionTemplate(manager);
    mandatory.setPropagationBehavior(TransactionDefinition.PROPAGATION_MANDATORY);
  }

  /**
   * Adds a task; outside a transaction, at once. The mesh knows the returned handle only a moment
   * after the commit.
   *
   * @throws IllegalTransactionStateException if the current transaction is not one of the outbox's
   *     {@code DataSource}, or if nothing would commit the task
   */
  public <R> TaskHandle<R> enqueue(TypedTask<R> task) {
    return insert(task.untyped(), (outbox, connection) -> outbox.enqueue(connection, task));
  }

  /** Adds a task of any kind, and returns its id. */
  public String enqueue(Task task) {
    return insert(task, (outbox, connection) -> outbox.enqueue(connection, task));
  }

  private interface Insert<T> {
    T into(TaskOutbox outbox, Connection connection) throws SQLException;
  }

  private <T> T insert(Task task, Insert<T> insert) {
    boolean isInTransaction = TransactionSynchronizationManager.isActualTransactionActive();
    boolean isOwn = hasOwnTransaction();
    if (isInTransaction && !isOwn) {
      throw new IllegalTransactionStateException(
          "the current transaction is not one of the outbox's DataSource; enqueue the task in a transaction of that DataSource");
    }
    boolean mayBeLate = isOwn && LateTasks.isInCallback();
    return new JdbcTemplate(database)
        .execute((Connection connection) -> {
          List<TaskOutbox> readers = routes.readersOf(connection);
          AutoCommit autoCommit =
              connection.getAutoCommit() ? AutoCommit.ON : routes.autoCommitOf(readers);
          if (mayBeLate) {
            lateTasks.refuseIfLost(task.id(), autoCommit);
          } else if (!isInTransaction && !connection.getAutoCommit()) {
            throw new IllegalTransactionStateException(
                "there is no transaction, and the connection does not commit by itself; enqueue the task in a transaction");
          }
          T result = insert.into(readers.isEmpty() ? routes.first() : readers.get(0), connection);
          if (mayBeLate) {
            lateTasks.warnIfLate(task.id(), task.kind(), autoCommit);
          }
          readers.forEach(MeshOutbox::wake);
          return result;
        });
  }

  private static void wake(TaskOutbox reader) {
    reader.wake();
    if (TransactionSynchronizationManager.isSynchronizationActive()) {
      TransactionSynchronizationManager.registerSynchronization(new WakeAfterCommit(reader));
    }
  }

  /** Spring keeps only one of several equal callbacks. */
  private record WakeAfterCommit(TaskOutbox reader) implements TransactionSynchronization {
    @Override
    public void afterCommit() {
      reader.wake();
    }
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
    return routes.backlog();
  }

  @Override
  public void close() {
    routes.close();
  }
}
