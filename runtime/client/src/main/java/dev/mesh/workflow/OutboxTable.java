package dev.mesh.workflow;

import static dev.mesh.workflow.OutboxDialect.among;

import dev.mesh.task.Task;
import dev.mesh.task.json.NewTask;
import dev.mesh.wire.ExactJson;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import javax.sql.DataSource;

/**
 * The table of a {@link TaskOutbox}. Times are wall clock milliseconds of the applications.
 * Thread-safe.
 *
 * <p>Each statement of a relay commits by itself, so a process that freezes holds no locks.
 */
final class OutboxTable {

  /** A longer task is read by itself and ends its batch, which bounds the memory of a relay. */
  private static final int LARGE_ROW_BYTES = 512 * 1024;

  /** The most rows that are read at once. */
  static final int BATCH = 100;

  /** The retry time of a row that the mesh has refused for good. */
  static final long NEVER = Long.MAX_VALUE;

  /** How long a row without a key is left to the application that has written it. */
  private static final long OWN_MILLIS = 2_000;

  private static final int MAX_ERROR_CHARS = 1_000;

  /** The longest wait of a change for the locks of others. */
  private static final int CHANGE_SECONDS = 10;

  /** The error of MySQL and MariaDB for a change at READ COMMITTED, if they log statements. */
  private static final int NEEDS_ROW_LOGGING = 1665;

  /**
   * There is no cursor, because a row with a lower number may commit later. New rows come before
   * refused ones, so that many refused rows cannot fill every batch.
   */
  private static final String NEXT =
      """
      SELECT seq, serial_key, CASE WHEN OCTET_LENGTH(task) <= LARGE THEN task END, created_at
      FROM mesh_outbox o
      WHERE retry_at <= ? AND (writer LIKE ? OR serial_key IS NOT NULL OR created_at NOT BETWEEN ? AND ?)
        AND NOT EXISTS (SELECT 1 FROM mesh_outbox held
          WHERE held.serial_key = o.serial_key AND held.retry_at > 0 AND held.seq < o.seq)
      """
          .replace("LARGE", Integer.toString(LARGE_ROW_BYTES));

  /** A row, whose task is the JSON of a {@link NewTask}. */
  record Row(long seq, Optional<String> key, String task, long createdAt, boolean isLarge) {}

  /** A row that the mesh has refused. It holds back the later rows of its key until it is gone. */
  record Refusal(long seq, long retryAt, String error) {}

  private final DataSource database;
  private final OutboxWriter writer;

  /** READ COMMITTED locks no gaps, so it never delays an insert. */
  private volatile int isolation = Connection.TRANSACTION_READ_COMMITTED;

  private OutboxTable(DataSource database, OutboxWriter writer) {
    this.database = database;
    this.writer = writer;
  }

  /** Returns the table of another database, which need not exist yet. */
  OutboxTable in(DataSource other) {
    return new OutboxTable(other, writer);
  }

  /** Creates the table only if it is missing, so that an application needs no right to do that. */
  static OutboxTable open(DataSource database) throws SQLException {
    OutboxTable table = new OutboxTable(database, OutboxWriter.random());
    if (!table.exists()) {
      try {
        table.withConnection(OutboxTable::create);
      } catch (SQLException e) {
        if (!table.exists()) { // otherwise another application was quicker
          throw new SQLException(
              "cannot create the table mesh_outbox (%s); create it as runtime/docs/languages/outbox.md shows"
                  .formatted(e.getMessage()),
              e.getSQLState(),
              e);
        }
      }
    }
    return table;
  }

  private static Void create(Connection connection) throws SQLException {
    connection.setAutoCommit(false);
    Reset rollback = connection::rollback;
    try (rollback;
        Statement statement = connection.createStatement()) {
      for (String sql : OutboxDialect.of(connection).create()) {
        statement.execute(sql);
      }
      connection.commit();
    }
    return null;
  }

  boolean exists() {
    try {
      next(-1, List.of()); // no row is due, but the query needs every column
      return true;
    } catch (SQLException missing) {
      return false;
    }
  }

  void insert(Connection connection, Task task, long now) throws SQLException {
    String json = ExactJson.text(NewTask.write(task));
    try (PreparedStatement insert =
        connection.prepareStatement(
            "INSERT INTO mesh_outbox (task_id, serial_key, task, writer, created_at, retry_at) VALUES (?, ?, ?, ?, ?, 0)")) {
      set(
              insert,
              task.id(),
              task.metadata().turns().key().orElse(null),
              json,
              writer.ofNewRow(),
              now)
          .executeUpdate();
    }
  }

  private static PreparedStatement set(PreparedStatement statement, Object... values)
      throws SQLException {
    for (int i = 0; i < values.length; i++) {
      if (values[i] instanceof Long number) {
        statement.setLong(i + 1, number);
      } else {
        statement.setString(i + 1, (String) values[i]);
      }
    }
    return statement;
  }

  /**
   * Returns the first rows to submit. Rows with a key always count, because they must keep their
   * order.
   *
   * @param done rows to leave out, because the mesh has their tasks
   */
  List<Row> next(long now, Collection<Long> done) throws SQLException {
    return withConnection(connection -> {
      String sql =
          NEXT
              + (done.isEmpty() ? "" : "AND NOT " + among(done))
              + " ORDER BY retry_at, seq "
              + OutboxDialect.of(connection).limit(BATCH);
      try (PreparedStatement query = connection.prepareStatement(sql)) {
        List<Row> rows = new ArrayList<>();
        try (ResultSet found =
            set(query, now, writer.pattern(), now - OWN_MILLIS, now + OWN_MILLIS).executeQuery()) {
          while (!isFull(rows) && found.next()) {
            long seq = found.getLong(1);
            String small = found.getString(3);
            Optional<String> task =
                small == null ? textOf(connection, "task", seq) : Optional.of(small);
            if (task.isPresent()) {
              rows.add(
                  new Row(
                      seq,
                      Optional.ofNullable(found.getString(2)),
                      task.get(),
                      found.getLong(4),
                      small == null));
            }
          }
        }
        return rows;
      }
    });
  }

  /** Returns whether further rows may be due behind a batch. */
  static boolean isFull(List<Row> batch) {
    return batch.size() == BATCH || (!batch.isEmpty() && batch.get(batch.size() - 1).isLarge());
  }

  /** Returns a column of a row; empty if another relay has submitted and deleted the row. */
  private static Optional<String> textOf(Connection connection, String column, long seq)
      throws SQLException {
    try (PreparedStatement query =
            connection.prepareStatement("SELECT " + column + " FROM mesh_outbox WHERE seq = ?");
        ResultSet found = set(query, seq).executeQuery()) {
      return found.next() ? Optional.of(found.getString(1)) : Optional.empty();
    }
  }

  /** Returns a row's value of {@link OutboxWriter}; empty if the row is deleted. */
  Optional<String> writerOf(long seq) throws SQLException {
    return withConnection(connection -> textOf(connection, "writer", seq));
  }

  /**
   * Notes that rows may reach the mesh. Returns the mark, which only their first submission leaves.
   */
  String beginSubmission(List<Long> rows) throws SQLException {
    String mark = writer.ofSubmission(System.currentTimeMillis());
    change(
        rows,
        sql ->
            sql.update()
                + " SET writer = ? WHERE "
                + sql.unlocked(among(rows) + " AND " + OutboxWriter.IS_NEW),
        mark);
    return mark;
  }

  /** Notes that the submission with a mark has not stored these rows. */
  void undoSubmission(List<Long> rows, String mark) throws SQLException {
    change(
        rows,
        sql -> sql.update() + " SET writer = ? WHERE writer = ? AND " + among(rows),
        writer.ofNewRow(),
        mark);
  }

  /** Returns false if a row was locked, or deleted already. */
  boolean delete(List<Long> rows) throws SQLException {
    return change(rows, sql -> sql.delete(rows)) == rows.size();
  }

  /** Sets the time at which rows are read again, unless they are refused for good. */
  void putOff(List<Long> rows, long retryAt) throws SQLException {
    change(
        rows,
        sql -> sql.update() + " SET retry_at = ? WHERE retry_at <> ? AND " + among(rows),
        retryAt,
        NEVER);
  }

  /** Stores refusals. A refusal for good is not replaced. */
  void refuse(List<Refusal> refusals) throws SQLException {
    List<Long> rows = refusals.stream().map(Refusal::seq).toList();
    List<Object> values = new ArrayList<>();
    refusals.forEach(it -> values.addAll(List.of(it.seq(), it.retryAt())));
    refusals.forEach(it -> values.addAll(List.of(it.seq(), shortened(it.error()))));
    values.add(NEVER);
    String cases = "CASE" + " WHEN seq = ? THEN ?".repeat(rows.size());
    change(
        rows,
        sql ->
            "%s SET retry_at = %s ELSE retry_at END, error = %s ELSE error END WHERE retry_at <> ? AND %s"
                .formatted(sql.update(), cases, cases, among(rows)),
        values.toArray());
  }

  private static String shortened(String error) {
    return error.substring(0, Math.min(error.length(), MAX_ERROR_CHARS));
  }

  /** Runs one statement unless there are no rows, and returns how many it has changed. */
  private int change(List<Long> rows, Function<OutboxDialect, String> sql, Object... values)
      throws SQLException {
    if (rows.isEmpty()) {
      return 0;
    }
    try {
      return execute(sql, values);
    } catch (SQLException e) {
      if (e.getErrorCode() != NEEDS_ROW_LOGGING
          || withConnection(OutboxDialect::of) != OutboxDialect.MYSQL) {
        throw e;
      }
      isolation = Connection.TRANSACTION_REPEATABLE_READ;
      return execute(sql, values);
    }
  }

  private int execute(Function<OutboxDialect, String> sql, Object[] values) throws SQLException {
    return withConnection(connection -> {
      try (PreparedStatement statement =
          connection.prepareStatement(sql.apply(OutboxDialect.of(connection)))) {
        int usual = statement.getQueryTimeout();
        statement.setQueryTimeout(CHANGE_SECONDS);
        Reset reset = () -> statement.setQueryTimeout(usual); // H2 keeps it for the connection
        try (reset) {
          return set(statement, values).executeUpdate();
        }
      }
    });
  }

  /** Returns where the table is for the calling thread, see {@link OutboxDialect#placeOf}. */
  Optional<String> place() throws SQLException {
    return withConnection(connection -> OutboxDialect.of(connection).placeOf(connection));
  }

  TaskOutbox.Backlog backlog() throws SQLException {
    return withConnection(connection -> {
      try (PreparedStatement query =
              connection.prepareStatement(
                  "SELECT COUNT(*), COUNT(error), MIN(created_at) FROM mesh_outbox");
          ResultSet found = query.executeQuery()) {
        found.next();
        long waiting = found.getLong(1);
        return new TaskOutbox.Backlog(
            waiting,
            found.getLong(2),
            waiting == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(found.getLong(3))));
      }
    });
  }

  @FunctionalInterface
  private interface Work<T> {
    T run(Connection connection) throws SQLException;
  }

  /**
   * Runs work with auto-commit at {@link #isolation}, whatever the defaults of the application's
   * connections are.
   */
  private <T> T withConnection(Work<T> work) throws SQLException {
    try (Connection connection = database.getConnection()) {
      boolean autoCommit = connection.getAutoCommit();
      int usual = connection.getTransactionIsolation();
      int wanted = isolation;
      changeIsolation(connection, usual, wanted);
      connection.setAutoCommit(true);
      Reset reset =
          () -> {
            connection.setAutoCommit(autoCommit);
            changeIsolation(connection, wanted, usual);
          };
      try (reset) {
        return work.run(connection);
      }
    }
  }

  /** Unlike a finally block, this does not hide why a connection has broken. */
  private interface Reset extends AutoCloseable {
    @Override
    void close() throws SQLException;
  }

  private static void changeIsolation(Connection connection, int from, int to) throws SQLException {
    if (from != to) {
      connection.setTransactionIsolation(to);
    }
  }
}
