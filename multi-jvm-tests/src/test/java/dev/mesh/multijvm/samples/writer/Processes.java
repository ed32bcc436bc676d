package dev.mesh.multijvm.samples.writer;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Runs the peers and commands of the build that writes a sample, each in a JVM of its own. */
final class Processes {
  /**
   * Short logs lead to snapshots after little data. A long election time-out keeps the leaders in
   * office while their followers are frozen.
   */
  private static final String SETTINGS =
      "mesh.replication { log-bytes-in-heap = 1 MiB, election-timeout = 2s }";

  private final SampleMesh mesh;
  private final Path logs;
  private final List<String> command;
  private final List<Process> peers = new CopyOnWriteArrayList<>();

  /**
   * @param mainClass the main class of the command line, which is on this JVM's class path
   */
  Processes(SampleMesh mesh, Path logs, String mainClass) {
    this.mesh = mesh;
    this.logs = logs;
    this.command =
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-Dsun.net.httpserver.nodelay=true",
            "-cp",
            System.getProperty("java.class.path"),
            mainClass);
    Runtime.getRuntime().addShutdownHook(new Thread(this::killAll));
  }

  /** Starts all peers, and waits until they are ready. */
  void startAll() throws IOException {
    peers.clear();
    for (int peer = 0; peer < SampleMesh.PEERS; peer++) {
      Path settings = logs.resolve("p%d.conf".formatted(peer));
      Files.writeString(settings, mesh.settings(peer, SampleApplication.WRITTEN) + SETTINGS);
      Path log = logs.resolve("p%d.log".formatted(peer));
      peers.add(
          builder(List.of("up", "--config=" + settings))
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
              .start());
    }
    for (int peer = 0; peer < SampleMesh.PEERS; peer++) {
      mesh.client(peer).awaitReady();
    }
  }

  /** Sends a signal, such as {@code STOP}, to a peer. */
  void signal(int peer, String signal) {
    finish(new ProcessBuilder("sh", "-c", "kill -%s %d".formatted(signal, peers.get(peer).pid())));
  }

  /** Kills a peer with SIGKILL. */
  void kill(int peer) {
    peers.get(peer).destroyForcibly().onExit().join();
  }

  void killAll() {
    peers.forEach(Process::destroyForcibly);
    peers.forEach(peer -> peer.onExit().join());
  }

  /** Runs a command of {@code mesh}, and returns its standard output. */
  String run(List<String> arguments) {
    return finish(builder(arguments));
  }

  private ProcessBuilder builder(List<String> arguments) {
    List<String> words = new ArrayList<>(command);
    words.addAll(arguments);
    return new ProcessBuilder(words);
  }

  private static String finish(ProcessBuilder builder) {
    try {
      Process process = builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
      String output = new String(process.getInputStream().readAllBytes(), UTF_8);
      if (process.onExit().join().exitValue() != 0) {
        throw new IllegalStateException("%s has failed: %s".formatted(builder.command(), output));
      }
      return output;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
