package dev.mesh.workflow;

import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.task.telemetry.TraceHeaders;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Optional;
import javax.sql.DataSource;
import org.apiguardian.api.API;

/**
 * Enqueues tasks inside a database transaction. A task runs if, and only if, its transaction
 * commits.
 *
 * <pre>{@code
 * class Orders {
 *   static final Kind<String, String> SHIP = Kind.workflow("ship", String.class, String.class);
 *   TaskOutbox outbox; // from workflows.outbox(dataSource), open while the application runs
 *
 *   void place(java.sql.Connection transaction, String order) throws Exception {
 *     outbox.enqueue(transaction, SHIP.task(order));
 *     transaction.commit();
 *   }
 * }
 * }</pre>
 *
 * <p>The task waits in the table {@code mesh_outbox} until a thread of the outbox has submitted it.
 * Any number of applications may open the outbox of one database, and each takes over the rows that
 * another has left. Thread-safe.
 */
public final class TaskOutbox implements AutoCloseable {

  /**
   * The rows of the outbox.
   *
   * @param waiting the number of tasks that the mesh does not have yet
   * @param refused how many of these the mesh has refused, for now or for good; the column {@code
   *     error} says why
   * @param oldest when the oldest waiting task was enqueued
   */
  public record Backlog(long waiting, long refused, Optional<Instant> oldest) {}

  private final OutboxTable table;
  private final OutboxRelay relay;
  private final Door door;

  TaskOutbox(OutboxTable table, Door door) {
    this(table, door, true);
  }

  private TaskOutbox(OutboxTable table, Door door, boolean hasTable) {
    this.table = table;
    this.door = door;
    this.relay = OutboxRelay.start(table, door, hasTable);
  }

  /** Opens an outbox in another database, which creates no table but waits until there is one. */
  @API(status = API.Status.INTERNAL)
  public TaskOutbox alsoIn(DataSource database) {
    return new TaskOutbox(table.in(database), door, false);
  }

  /**
   * Returns the catalog and schema whose rows this outbox submits; empty until it has found them.
   */
  @API(status = API.Status.INTERNAL)
  public Optional<String> place() {
    return relay.place();
  }

  /** Returns the catalog and schema into which a connection would enqueue, if that is known. */
  @API(status = API.Status.INTERNAL)
  public static Optional<String> placeOf(Connection connection) throws SQLException {
    return OutboxDialect.of(connection).placeOf(connection);
  }

  /**
   * Adds a task in the connection's transaction. The mesh knows the returned handle only a moment
   * after the commit.
   *
   * @throws InvalidTaskException if the payload is larger than any mesh accepts, or if the task
   *     avoids peers or has {@link Task#again()}
   */
  public <R> TaskHandle<R> enqueue(Connection connection, TypedTask<R> task) throws SQLException {
    return new TaskHandle<>(door, task.kind, enqueue(connection, task.untyped()));
  }

  /** Adds a task of any kind in the connection's transaction, and returns its id. */
  public String enqueue(Connection connection, Task given) throws SQLException {
    Task task = TraceHeaders.traced(door.named(given));
    if (task.payload().length() > LargeValue.MAX_BYTES) {
      throw new InvalidTaskException(
          "the payload of task '%s' has %d bytes, more than %d; store it elsewhere and submit its name"
              .formatted(task.id(), task.payload().length(), LargeValue.MAX_BYTES));
    }
    Task intercepted = door.interceptors().start(task);
    if (intercepted.metadata().startAgain().isPresent()) {
      throw new InvalidTaskException(
          "task '%s' cannot have 'again' in the outbox, because its handle would show the earlier task; give it a new id"
              .formatted(task.id()));
    }
    table.insert(connection, intercepted, System.currentTimeMillis());
    wake();
    return task.id();
  }

  /** Looks for new rows now. After a long transaction, this saves a wait of up to one second. */
  public void wake() {
    relay.wake();
  }

  /** Counts the rows of all applications that share the table. */
  public Backlog backlog() throws SQLException {
    return table.backlog();
  }

  /**
   * Stops submitting, after up to 2 s for open answers. Rows that are left wait for another outbox,
   * or for the next start.
   */
  @Override
  public void close() {
    relay.stop();
  }
}
