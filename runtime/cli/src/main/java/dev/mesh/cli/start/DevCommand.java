package dev.mesh.cli.start;

import static dev.mesh.cli.client.CliException.checkRange;
import static java.util.stream.Collectors.joining;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.LocalMesh;
import dev.mesh.cli.client.Ports;
import dev.mesh.cli.client.Table;
import dev.mesh.protocols.Plural;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code mesh dev}: runs peers on this machine, with fixed addresses and lasting data. */
@Command(
    name = "dev",
    description =
        "Start three peers, or one, on this machine. Ctrl-C stops them, and their data stays.")
public final class DevCommand implements Callable<Integer> {
  private static final List<String> THREE = List.of("a", "b", "c");

  /** A single peer has another name, so that a folder shows how many peers it belongs to. */
  private static final List<String> ONE = List.of("single");

  private static final Duration READY_TIMEOUT = Duration.ofMinutes(3);

  @Spec private CommandSpec spec;

  @Option(
      names = "--peers",
      paramLabel = "N",
      description = "Number of peers, 1 or 3. Default: as many as the folder has, or else 3.")
  private Integer peers;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      defaultValue = "mesh-dev",
      description = "Folder for the peers' data and logs (mesh-dev).")
  private Path data;

  @Option(
      names = "--http",
      paramLabel = "PORT",
      defaultValue = "7071",
      description = "Port of the first peer for clients (7071). The others count up.")
  private int http;

  @Option(
      names = "--port",
      paramLabel = "PORT",
      defaultValue = "7601",
      description = "Port of the first peer for other peers (7601). The others count up.")
  private int port;

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "File with settings for each peer, in HOCON.")
  private Path config;

  /** Set by the thread that handles Ctrl-C. */
  private volatile boolean isStopping;

  @Override
  public Integer call() {
    List<String> names = names(data, Optional.ofNullable(peers));
    checkOptions(names.size());
    checkFree("--http", http, names.size());
    checkFree("--port", port, names.size());
    List<String> command = new ArrayList<>(LocalMesh.upCommand());
    if (config != null) {
      command.add("--config=" + config);
    }
    LocalMesh mesh = LocalMesh.onFixedPorts(command, data.toAbsolutePath(), names, port, http);
    mesh.onSignal(() -> {
      isStopping = true;
      mesh.stop();
    });
    try {
      run(Console.of(spec), mesh);
    } catch (CliException e) {
      if (!isStopping) {
        throw e;
      }
    } finally {
      mesh.stop();
    }
    return isStopping ? ExitCode.DONE : ExitCode.FAILED;
  }

  /** Returns the names of the peers. Refuses a number that does not fit the data in the folder. */
  static List<String> names(Path folder, Optional<Integer> count) {
    if (count.isPresent() && count.get() != ONE.size() && count.get() != THREE.size()) {
      throw CliException.wrongUsage(
          "--peers %d is not possible; choose 1 or 3".formatted(count.get()));
    }
    Optional<List<String>> asked = count.map(it -> it == ONE.size() ? ONE : THREE);
    Optional<List<String>> stored =
        Stream.of(THREE, ONE)
            .filter(names -> names.stream().map(folder::resolve).anyMatch(Files::isDirectory))
            .findFirst();
    if (asked.isPresent() && stored.isPresent() && !asked.equals(stored)) {
      throw CliException.wrongUsage(
          "'%s' has the data of %s; leave out --peers %d, or choose another --data"
              .formatted(folder, Plural.of(stored.get().size(), "peer"), count.get()));
    }
    return stored.or(() -> asked).orElse(THREE);
  }

  private void checkOptions(int count) {
    checkRange(spec, "--http", http, 1, 65_536 - count);
    checkRange(spec, "--port", port, 1, 65_536 - count);
    if (Math.abs(http - port) < count) {
      throw CliException.wrongUsage(
          "--http %d and --port %d overlap; keep them at least %d apart"
              .formatted(http, port, count));
    }
    if (data.toString().isBlank() || Files.isRegularFile(data)) {
      throw CliException.wrongUsage(
          "--data '%s' is not a folder; choose another name".formatted(data));
    }
    if (config != null && !Files.isReadable(config)) {
      throw CliException.wrongUsage("cannot read --config '%s'; check the path".formatted(config));
    }
  }

  /** Refuses a port that is in use, because a peer of another mesh would pass for one of ours. */
  private static void checkFree(String option, int first, int count) {
    for (int next = first; next < first + count; next++) {
      if (!Ports.isFree(next)) {
        throw new CliException(
            ExitCode.FAILED,
            "port %d is not free; stop the program that uses it, or choose another %s"
                .formatted(next, option));
      }
    }
  }

  /** Starts the peers, and returns when all have ended. */
  private void run(Console console, LocalMesh mesh) {
    boolean isSingle = mesh.size() == 1;
    console.report(
        (isSingle
                ? "Starting one peer; its data and log are in "
                : "Starting three peers; their data and logs are in ")
            + mesh.folder());
    mesh.startAll(READY_TIMEOUT);
    Table table = new Table("peer", "pid", "page");
    for (int i = 0; i < mesh.size(); i++) {
      table.row(mesh.name(i), Long.toString(mesh.process(i).pid()), mesh.urls().get(i) + "/");
    }
    table.lines().forEach(console::print);
    console.print("");
    console.print(
        "export MESH_URL=" + mesh.urls().stream().map(URI::toString).collect(joining(",")));
    console.report(isSingle ? "\nCtrl-C stops the peer." : "\nCtrl-C stops the peers.");
    List<CompletableFuture<Void>> ends =
        IntStream.range(0, mesh.size())
            .mapToObj(i ->
                mesh.process(i).onExit().thenAccept(it -> reportEnd(console, mesh.name(i), it)))
            .toList();
    ends.forEach(CompletableFuture::join);
  }

  private void reportEnd(Console console, String name, Process peer) {
    if (!isStopping) {
      console.report(
          "Peer %s has ended with exit code %d. It returns at the next start of this command."
              .formatted(name, peer.exitValue()));
    }
  }
}
