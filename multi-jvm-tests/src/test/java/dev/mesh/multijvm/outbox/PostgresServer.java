package dev.mesh.multijvm.outbox;

import dev.mesh.cli.client.Ports;
import dev.mesh.multijvm.support.Programs;
import dev.mesh.multijvm.support.TestFolders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** A server of Debian's package {@code postgresql}, in a temporary folder and on a free port. */
final class PostgresServer {
  private static final Path VERSIONS = Path.of("/usr/lib/postgresql");

  /** PostgreSQL refuses to run as root. */
  private static final boolean IS_ROOT = System.getProperty("user.name").equals("root");

  private final Path programs = findPrograms();
  private final Path folder = Files.createTempDirectory("mesh-postgres");
  private final Path data = folder.resolve("data");
  private final int port = Ports.free();

  private PostgresServer() throws IOException {}

  private static Path findPrograms() throws IOException {
    try (Stream<Path> versions =
        Files.isDirectory(VERSIONS) ? Files.list(VERSIONS) : Stream.empty()) {
      return versions
          .map(it -> it.resolve("bin"))
          .filter(it -> Files.isExecutable(it.resolve("initdb")))
          .max(Comparator.naturalOrder())
          .orElseThrow(() ->
              new AssertionError(
                  "%s has no server; install the package postgresql".formatted(VERSIONS)));
    }
  }

  /** Starts a server, which stops at the latest with this JVM. */
  static PostgresServer start() throws IOException, InterruptedException {
    PostgresServer server = new PostgresServer();
    Runtime.getRuntime().addShutdownHook(new Thread(server::stop));
    server.launch();
    return server;
  }

  private void launch() throws IOException, InterruptedException {
    if (IS_ROOT) {
      Programs.run("chown", "postgres", folder.toString());
    }
    run("initdb", "--username=mesh", "--auth=trust", "--no-sync", "--no-locale", "--encoding=UTF8");
    String options =
        "-p %d -c listen_addresses=127.0.0.1 -c unix_socket_directories='' -c fsync=off"
            .formatted(port);
    run("pg_ctl", "start", "--wait", "--log=" + folder.resolve("log"), "--options=" + options);
  }

  private void run(String program, String... arguments) throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(IS_ROOT ? List.of("/usr/sbin/runuser", "-u", "postgres", "--") : List.of());
    command.addAll(List.of(programs.resolve(program).toString(), "--pgdata=" + data));
    command.addAll(List.of(arguments));
    Programs.run(command.toArray(String[]::new));
  }

  Database createDatabase(String name) throws SQLException {
    database("postgres").execute("CREATE DATABASE " + name);
    return database(name);
  }

  private Database database(String name) {
    return new Database(
        "jdbc:postgresql://127.0.0.1:%d/%s?user=mesh&sslmode=disable".formatted(port, name));
  }

  synchronized void stop() {
    try {
      if (Files.exists(data.resolve("postmaster.pid"))) {
        run("pg_ctl", "stop", "--wait", "--mode=immediate");
      }
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException("cannot stop the server in " + data, e);
    }
    if (Files.exists(folder)) {
      TestFolders.delete(folder);
    }
  }
}
