package dev.mesh.spring;

import dev.mesh.spring.LateTasks.AutoCommit;
import dev.mesh.workflow.TaskOutbox;
import dev.mesh.workflow.TaskOutbox.Backlog;
import dev.mesh.workflow.Workflows;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The outboxes behind a {@code DataSource}: its own, and one for each target of an {@link
 * AbstractRoutingDataSource}, because a relay's thread has no lookup key. Thread-safe.
 */
final class OutboxRoutes implements AutoCloseable {

  private static final System.Logger LOG = System.getLogger(OutboxRoutes.class.getName());
  private static final long FOLLOW_MILLIS = 1_000;

  private final DataSource database;
  private final TaskOutbox first;
  private final Map<DataSource, TaskOutbox> outboxes = new LinkedHashMap<>();
  private final AutoCommit firstAutoCommit;
  private final FirstTimes warnedPlaces = new FirstTimes();
  private final CountDownLatch closed = new CountDownLatch(1);

  OutboxRoutes(Workflows workflows, DataSource database) throws SQLException {
    this.database = database;
    List<DataSource> targets = targetsOf(database);
    DataSource home = database;
    TaskOutbox opened;
    try {
      opened = workflows.outbox(home);
    } catch (IllegalStateException noDefault) {
      home = targets.stream().findFirst().orElseThrow(() -> noDefault);
      opened = workflows.outbox(home);
    }
    this.first = opened;
    try (Connection connection = home.getConnection()) {
      this.firstAutoCommit = connection.getAutoCommit() ? AutoCommit.ON : AutoCommit.OFF;
    } catch (SQLException | RuntimeException e) {
      first.close();
      throw e;
    }
    outboxes.put(home, first);
    current();
    routerOf(database).ifPresent(this::follow);
  }

  private static Optional<AbstractRoutingDataSource> routerOf(DataSource source) {
    if (source instanceof DelegatingDataSource proxy) {
      return routerOf(proxy.getTargetDataSource());
    }
    return source instanceof AbstractRoutingDataSource router
        ? Optional.of(router)
        : Optional.empty();
  }

  private static List<DataSource> targetsOf(DataSource source) {
    List<DataSource> targets = new ArrayList<>();
    for (DataSource target :
        routerOf(source).map(OutboxRoutes::directTargetsOf).orElse(List.of())) {
      List<DataSource> nested = targetsOf(target);
      targets.addAll(nested.isEmpty() ? List.of(target) : nested);
    }
    return targets;
  }

  private static List<DataSource> directTargetsOf(AbstractRoutingDataSource router) {
    try {
      return Stream.concat(
              Stream.ofNullable(router.getResolvedDefaultDataSource()),
              List.copyOf(router.getResolvedDataSources().values()).stream())
          .toList();
    } catch (IllegalStateException notResolved) { // a subclass finds its targets in another way
      return List.of();
    }
  }

  /** Starts a thread that looks at the targets, because a router does not announce changes. */
  private void follow(AbstractRoutingDataSource router) {
    Class<?> chooser =
        ReflectionUtils.findMethod(ClassUtils.getUserClass(router), "determineTargetDataSource")
            .getDeclaringClass();
    if (!chooser.equals(AbstractRoutingDataSource.class)) {
      LOG.log(
          Level.WARNING,
          "{0} overrides determineTargetDataSource, so tasks may wait in a database that the outbox does not read; list each database in setTargetDataSources, or give it a MeshOutbox of its own",
          chooser.getName());
    }
    Thread thread = new Thread(this::followUntilClosed, "mesh-outbox-routes");
    thread.setDaemon(true);
    thread.start();
  }

  private void followUntilClosed() {
    try {
      while (!closed.await(FOLLOW_MILLIS, TimeUnit.MILLISECONDS)) {
        try {
          removed().forEach(this::closeIfDone);
        } catch (RuntimeException e) { // the application may be changing its targets just now
          LOG.log(Level.DEBUG, "cannot list the targets of the DataSource", e);
        }
      }
    } catch (InterruptedException e) {
      LOG.log(Level.WARNING, "the outbox's thread was interrupted, and follows no more targets");
    }
  }

  /** Returns the outboxes of today's targets, and opens those of new ones. */
  private synchronized Map<DataSource, TaskOutbox> current() {
    List<DataSource> targets = targetsOf(database);
    if (closed.getCount() > 0) {
      targets.forEach(it -> outboxes.computeIfAbsent(it, first::alsoIn));
    }
    Map<DataSource, TaskOutbox> current = new LinkedHashMap<>(outboxes);
    current.keySet().removeIf(it -> !it.equals(database) && !targets.contains(it));
    return current;
  }

  private synchronized Map<DataSource, TaskOutbox> removed() {
    Set<DataSource> current = current().keySet();
    Map<DataSource, TaskOutbox> removed = new LinkedHashMap<>(outboxes);
    removed.keySet().removeAll(current);
    return removed;
  }

  /** Closes the outbox of a removed target once its table is empty or out of reach. */
  private void closeIfDone(DataSource target, TaskOutbox outbox) {
    try {
      if (outbox.place().isPresent() && outbox.backlog().waiting() > 0) {
        return;
      }
    } catch (SQLException | RuntimeException e) {
      LOG.log(
          Level.WARNING,
          "the removed target {0} cannot be read ({1}), so rows that are left there wait for another outbox",
          outbox.place().orElseThrow(),
          e.getMessage());
    }
    synchronized (this) {
      outboxes.remove(target);
    }
    outbox.close();
  }

  /** Returns an outbox that can write on any connection. */
  TaskOutbox first() {
    return first;
  }

  /** Returns the outboxes that may read a connection's table, and warns if there are none. */
  List<TaskOutbox> readersOf(Connection connection) throws SQLException {
    Optional<String> place = TaskOutbox.placeOf(connection);
    List<TaskOutbox> readers =
        current().values().stream()
            .filter(it -> place.isEmpty() || it.place().isEmpty() || it.place().equals(place))
            .toList();
    // The task is not refused, because another outbox may read that table.
    if (readers.isEmpty() && place.filter(warnedPlaces::isFirst).isPresent()) {
      LOG.log(
          Level.WARNING,
          "the DataSource has routed a task to {0}, where this outbox reads no rows, so the task waits until another one does; make that database a target of an AbstractRoutingDataSource, or give it a MeshOutbox of its own",
          place.get());
    }
    return readers;
  }

  /** Knows only the first pool, because a caller that holds a connection must not take another. */
  AutoCommit autoCommitOf(List<TaskOutbox> readers) {
    return readers.contains(first) ? firstAutoCommit : AutoCommit.UNKNOWN;
  }

  /** Adds up the tables that have been found. Targets with the same URL and schema count once. */
  Backlog backlog() throws SQLException {
    Map<DataSource, TaskOutbox> all = current();
    if (all.size() == 1) {
      return all.values().iterator().next().backlog();
    }
    boolean hasDefault = all.remove(database) != null; // it leads to one of the targets
    Set<String> counted = new HashSet<>();
    List<Backlog> parts = new ArrayList<>();
    for (Map.Entry<DataSource, TaskOutbox> it : all.entrySet()) {
      Optional<String> place = it.getValue().place();
      if (place.isPresent() && counted.add(urlOf(it.getKey()) + " " + place.get())) {
        parts.add(it.getValue().backlog());
      }
    }
    Optional<Instant> oldest =
        parts.stream().flatMap(it -> it.oldest().stream()).min(Comparator.naturalOrder());
    return parts.isEmpty() && hasDefault
        ? first.backlog()
        : new Backlog(
            parts.stream().mapToLong(Backlog::waiting).sum(),
            parts.stream().mapToLong(Backlog::refused).sum(),
            oldest);
  }

  private static String urlOf(DataSource source) throws SQLException {
    try (Connection connection = source.getConnection()) {
      return connection.getMetaData().getURL();
    }
  }

  @Override
  public void close() {
    List<TaskOutbox> open;
    synchronized (this) {
      closed.countDown();
      open = List.copyOf(outboxes.values());
    }
    open.forEach(TaskOutbox::close);
  }
}
