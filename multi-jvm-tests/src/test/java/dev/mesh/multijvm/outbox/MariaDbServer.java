package dev.mesh.multijvm.outbox;

import dev.mesh.cli.client.Ports;
import dev.mesh.multijvm.support.Programs;
import dev.mesh.multijvm.support.TestFolders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;

/**
 * A server of Debian's package {@code mariadb-server}, in a temporary folder and on a free port.
 */
final class MariaDbServer {
  private static final Path PROGRAM = Path.of("/usr/sbin/mariadbd");

  private final Path folder = Files.createTempDirectory("mesh-mariadb");
  private final int port = Ports.free();
  private final Process process;

  private MariaDbServer() throws IOException, InterruptedException {
    String data = "--datadir=" + folder.resolve("data");
    String user = "--user=" + System.getProperty("user.name");
    Programs.run(
        "mariadb-install-db",
        "--no-defaults",
        data,
        user,
        "--skip-test-db",
        "--auth-root-authentication-method=normal");
    process =
        new ProcessBuilder(
                PROGRAM.toString(),
                "--no-defaults",
                data,
                user,
                "--bind-address=127.0.0.1",
                "--port=" + port,
                "--socket=" + folder.resolve("socket"),
                "--max-allowed-packet=128M",
                "--innodb-flush-log-at-trx-commit=0")
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("log").toFile())
            .start();
  }

  /** Starts a server, which stops at the latest with this JVM. */
  static MariaDbServer start() throws IOException, InterruptedException {
    if (!Files.isExecutable(PROGRAM)) {
      throw new AssertionError(PROGRAM + " is missing; install the package mariadb-server");
    }
    MariaDbServer server = new MariaDbServer();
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
    return new Database("jdbc:mariadb://127.0.0.1:%d/%s?user=root".formatted(port, name));
  }

  synchronized void stop() {
    process.destroyForcibly().onExit().join();
    if (Files.exists(folder)) {
      TestFolders.delete(folder);
    }
  }
}
