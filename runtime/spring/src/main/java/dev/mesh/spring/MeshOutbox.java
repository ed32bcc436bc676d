package dev.mesh.spring;

import dev.mesh.task.Task;
import dev.mesh.task.telemetry.TraceHeaders;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.TaskOutbox;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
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
 * <p>After the end of a transaction, as in a {@code @TransactionalEventListener}, a task is
 * committed by itself.
 *
 * <p>The bean exists once another bean asks for it, and uses the primary {@code DataSource}. See
 * {@link TaskOutbox}. Thread-safe.
 */
public final class MeshOutbox implements AutoCloseable {

  private static final System.Logger LOG = System.getLogger(MeshOutbox.class.getName());

  private final DataSource database;
  private final OutboxRoutes routes;
  private final TransactionTemplate mandatory;

  /** Opens the outbox of a database. */
  public MeshOutbox(Workflows workflows, DataSource database) throws SQLException {
    // Through the proxy, the outbox's own queries would commit the caller's transaction.
    this.database =
        database instanceof TransactionAwareDataSourceProxy proxy
            ? proxy.getTargetDataSource()
            : database;
    this.routes = new OutboxRoutes(workflows, this.database);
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
   *     {@code DataSource}
   */
  public <R> TaskHandle<R> enqueue(TypedTask<R> task) {
    return insert(
        (outbox, connection) -> outbox.enqueue(connection, task.with(TraceHeaders::traced)));
  }

  /** Adds a task of any kind, and returns its id. */
  public String enqueue(Task task) {
    return insert((outbox, connection) -> outbox.enqueue(connection, TraceHeaders.traced(task)));
  }

  private interface Insert<T> {
    T into(TaskOutbox outbox, Connection connection) throws SQLException;
  }

  private <T> T insert(Insert<T> insert) {
    boolean isInTransaction = TransactionSynchronizationManager.isActualTransactionActive();
    if (isInTransaction && !hasOwnTransaction()) {
      throw new IllegalTransactionStateException(
          "the current transaction is not one of the outbox's DataSource; enqueue the task in a transaction of that DataSource");
    }
    return new JdbcTemplate(database)
        .execute(
            (Connection connection) -> {
              if (!isInTransaction && !connection.getAutoCommit()) {
                throw new IllegalTransactionStateException(
                    "there is no transaction, and the connection does not commit by itself; enqueue the task in a transaction");
              }
              List<TaskOutbox> readers = routes.readersOf(connection);
              T result = insert.into(readers.get(0), connection);
              if (isInTransaction && TransactionSynchronizationManager.isSynchronizationActive()) {
                completion().readers.addAll(readers);
                return result;
              } else if (isInTransaction && !commitLateRows(connection)) {
                LOG.log(
                    Level.WARNING,
                    "a task is enqueued after the end of one of two nested transactions, and may never be committed; enqueue it with REQUIRES_NEW");
              }
              readers.forEach(TaskOutbox::wake);
              return result;
            });
  }

  private Completion completion() {
    for (TransactionSynchronization it : TransactionSynchronizationManager.getSynchronizations()) {
      if (it instanceof Completion known && known.isOf(database)) {
        return known;
      }
    }
    Completion added = new Completion();
    TransactionSynchronizationManager.registerSynchronization(added);
    return added;
  }

  /**
   * Commits once more after a transaction, and wakes the relays. Spring's transaction looks open in
   * an {@code afterCommit} callback, and to a {@code @Transactional} method that a listener calls.
   */
  private final class Completion implements TransactionSynchronization {
    private final Set<TaskOutbox> readers = new HashSet<>();
    private boolean isCommitted;

    boolean isOf(DataSource source) {
      return database.equals(source);
    }

    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE; // before listeners write on the connection
    }

    @Override
    public void afterCommit() {
      isCommitted = true; // a method that has joined an ended transaction gets STATUS_UNKNOWN
    }

    @Override
    public void afterCompletion(int status) {
      if (isCommitted || status == STATUS_COMMITTED) {
        if (TransactionSynchronizationManager.hasResource(database)) {
          new JdbcTemplate(database).execute((Connection it) -> commitLateRows(it));
        }
        readers.forEach(TaskOutbox::wake);
      }
    }
  }

  /**
   * Commits what was written after the end of a transaction. Returns false, and does nothing, if
   * the thread has the resource of another manager, because the connection's own transaction may
   * then still be open.
   */
  private boolean commitLateRows(Connection connection) throws SQLException {
    if (connection.getAutoCommit()) {
      return true;
    }
    Object own = TransactionSynchronizationManager.getResource(database);
    boolean isAlone =
        TransactionSynchronizationManager.getResourceMap().values().stream()
            .allMatch(it -> it.equals(own) || isSessionOfOrm(it));
    if (isAlone) {
      connection.commit();
    }
    return isAlone;
  }

  /** Decides by name, because an application need not have spring-orm. */
  private static boolean isSessionOfOrm(Object resource) {
    return resource.getClass().getName().startsWith("org.springframework.orm.");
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
