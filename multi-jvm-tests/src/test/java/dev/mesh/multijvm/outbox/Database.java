package dev.mesh.multijvm.outbox;

import dev.mesh.callbacks.Facade;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;

/** An application's database, as a test reaches it. */
record Database(String url) {

  /** Sees each statement before it is prepared, and may fail or block. */
  interface Watcher {
    void before(String sql) throws SQLException;
  }

  Connection begin() throws SQLException {
    Connection connection = DriverManager.getConnection(url);
    connection.setAutoCommit(false);
    return connection;
  }

  void execute(String sql) throws SQLException {
    try (Connection connection = DriverManager.getConnection(url)) {
      execute(connection, sql);
    }
  }

  static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  /** Returns the first column of a query. */
  List<String> column(String sql) throws SQLException {
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(sql)) {
      List<String> values = new ArrayList<>();
      while (rows.next()) {
        values.add(rows.getString(1));
      }
      return values;
    }
  }

  List<String> waitingIds() throws SQLException {
    return column("SELECT task_id FROM mesh_outbox ORDER BY seq");
  }

  DataSource source() {
    return source(sql -> {});
  }

  DataSource source(Watcher watcher) {
    return proxy(
        DataSource.class,
        (self, method, arguments) -> {
          if (!method.getName().equals("getConnection")) {
            throw new UnsupportedOperationException(method.getName());
          }
          return watched(DriverManager.getConnection(url), watcher);
        });
  }

  private static Connection watched(Connection connection, Watcher watcher) {
    return proxy(
        Connection.class,
        (self, method, arguments) -> {
          if (method.getName().equals("prepareStatement")) {
            watcher.before((String) arguments[0]);
          }
          return Facade.invoke(connection, method, arguments);
        });
  }

  static <T> T proxy(Class<T> type, InvocationHandler calls) {
    return type.cast(
        Proxy.newProxyInstance(Database.class.getClassLoader(), new Class<?>[] {type}, calls));
  }
}
