package dev.mesh.multijvm.outbox;

import dev.mesh.cli.client.Ports;
import dev.mesh.multijvm.support.Programs;
import dev.mesh.multijvm.support.TestFolders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.stream.Stream;

/** A server of MySQL or MariaDB, in a temporary folder and on a free port. */
final class MySqlServer {
  private final Path folder = Files.createTempDirectory("mesh-mysql");
  private final int port = Ports.free();
  private final String scheme;
  private final Process process;

  /**
   * @param installer the program that fills the data folder, and its further options
   */
  private MySqlServer(String scheme, Path program, String installer, String... options)
      throws IOException, InterruptedException {
    this.scheme = scheme;
    String data = "--datadir=" + folder.resolve("data");
    String user = "--user=" + System.getProperty("user.name");
    Programs.run(
        Stream.concat(Stream.of(installer, "--no-defaults", data, user), Stream.of(options))
            .toArray(String[]::new));
    process =
        new ProcessBuilder(
                program.toString(),
                "--no-defaults",
                data,
                user,
                "--bind-address=127.0.0.1",
                "--port=" + port,
                "--socket=" + folder.resolve("socket"),
                "--loose-mysqlx=off",
                "--log-bin=binlog",
                "--server-id=1",
                "--sync-binlog=0",
                "--max-allowed-packet=128M",
                "--innodb-flush-log-at-trx-commit=0")
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("log").toFile())
            .start();
  }

  static MySqlServer startMariaDb() throws IOException, InterruptedException {
    Path program = Path.of("/usr/sbin/mariadbd");
    if (!Files.isExecutable(program)) {
      throw new AssertionError(program + " is missing; install the package mariadb-server");
    }
    return ready(
        new MySqlServer(
            "mariadb",
            program,
            "mariadb-install-db",
            "--skip-test-db",
            "--auth-root-authentication-method=normal"));
  }

  static MySqlServer startMySql() throws IOException, InterruptedException {
    String program = System.getenv("MESH_TEST_MYSQLD");
    if (program == null) {
      throw new AssertionError("MESH_TEST_MYSQLD is not set; give it the path of MySQL's mysqld");
    }
    return ready(new MySqlServer("mysql", Path.of(program), program, "--initialize-insecure"));
  }

  /** Waits for a server, which stops at the latest with this JVM. */
  private static MySqlServer ready(MySqlServer server) {
    Runtime.getRuntime().addShutdownHook(new Thread(server::stop));
    OutboxCases.soon()
        .ignoreExceptions()
        .untilAsserted(() -> server.database("").execute("SELECT 1"));
    return server;
  }

  Database createDatabase(String name) throws SQLException {
    database("").execute("CREATE DATABASE " + name);
    return database(name);
  }

  private Database database(String name) {
    String tls =
        scheme.equals("mariadb") ? "&sslMode=disable" : ""; // only MySQL makes a certificate
    return new Database("jdbc:%s://127.0.0.1:%d/%s?user=root%s".formatted(scheme, port, name, tls));
  }

  synchronized void stop() {
    process.destroyForcibly().onExit().join();
    if (Files.exists(folder)) {
      TestFolders.delete(folder);
    }
  }
}
