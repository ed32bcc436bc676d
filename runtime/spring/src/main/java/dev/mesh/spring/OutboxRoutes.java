package dev.mesh.spring;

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
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/**
 * The outboxes behind a {@code DataSource}: its own, and one for each target of an {@link
 * AbstractRoutingDataSource}, because a relay's thread has no lookup key. Thread-safe.
 */
final class OutboxRoutes implements AutoCloseable {

  private static final System.Logger LOG = System.getLogger(OutboxRoutes.class.getName());
  private static final int MAX_WARNED_PLACES = 1_000;

  private final DataSource database;
  private final TaskOutbox first;
  private final Map<DataSource, TaskOutbox> outboxes = new LinkedHashMap<>();
  private final Set<String> warnedPlaces = new HashSet<>();
  private boolean isClosed;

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
    outboxes.put(home, first);
    all();
  }

  private static List<DataSource> targetsOf(DataSource source) {
    if (source instanceof DelegatingDataSource proxy) {
      return targetsOf(proxy.getTargetDataSource());
    } else if (source instanceof AbstractRoutingDataSource router) {
      List<DataSource> targets = new ArrayList<>();
      for (DataSource target : directTargetsOf(router)) {
        List<DataSource> nested = targetsOf(target);
        targets.addAll(nested.isEmpty() ? List.of(target) : nested);
      }
      return targets;
    }
    return List.of();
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

  /** Returns all outboxes, and opens those of new targets. */
  private synchronized Map<DataSource, TaskOutbox> all() {
    if (!isClosed) {
      targetsOf(database).forEach(it -> outboxes.computeIfAbsent(it, first::alsoIn));
    }
    return new LinkedHashMap<>(outboxes);
  }

  /** Returns the outboxes that may read a connection's table; else the first, after a warning. */
  List<TaskOutbox> readersOf(Connection connection) throws SQLException {
    Optional<String> place = TaskOutbox.placeOf(connection);
    List<TaskOutbox> readers =
        all().values().stream()
            .filter(it -> place.isEmpty() || it.place().isEmpty() || it.place().equals(place))
            .toList();
    if (readers.isEmpty()) {
      warnOfUnread(place.orElseThrow());
      return List.of(first);
    }
    return readers;
  }

  /** Does not refuse the task, because another outbox may read that table. */
  private synchronized void warnOfUnread(String place) {
    if (warnedPlaces.size() == MAX_WARNED_PLACES) {
      warnedPlaces.clear();
    }
    if (warnedPlaces.add(place)) {
      LOG.log(
          Level.WARNING,
          "the DataSource has routed a task to {0}, where this outbox reads no rows, so the task waits until another one does; make that database a target of an AbstractRoutingDataSource, or give it a MeshOutbox of its own",
          place);
    }
  }

  /** Adds up the tables that have been found. Targets with the same URL and schema count once. */
  Backlog backlog() throws SQLException {
    Map<DataSource, TaskOutbox> all = all();
    if (all.size() == 1) {
      return first.backlog();
    }
    all.remove(database); // it leads to one of the targets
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
    return parts.isEmpty()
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
    synchronized (this) {
      isClosed = true;
    }
    all().values().forEach(TaskOutbox::close);
  }
}
