package shop;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/** A process that runs the shop's fat jar. */
record Instance(Process process, Path logFile, int webPort, int meshPort) {
  /** Lies below the ports that the system gives to outgoing connections. */
  private static final AtomicInteger NEXT_PORT =
      new AtomicInteger(ThreadLocalRandom.current().nextInt(10_000, 19_000));

  /** Keeps the mesh and the stop patient, because a busy machine can pause a process. */
  private static final List<String> PATIENCE =
      List.of(
          "--mesh.replication.groups=2",
          "--mesh.replication.election-timeout=2s",
          "--mesh.replication.call-timeout=60s",
          "--mesh.heartbeat.timeout=2m",
          "--mesh.node.grace-period=3m",
          "--pekko.cluster.failure-detector.acceptable-heartbeat-pause=2m",
          "--spring.mvc.async.request-timeout=3m",
          "--server.tomcat.connection-timeout=3m",
          "--spring.lifecycle.timeout-per-shutdown-phase=3m");

  static Instance start(Path folder, String name, String... properties) throws IOException {
    int webPort = freePort();
    int meshPort = freePort();
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx300m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-jar",
                Path.of("target", "shop.jar").toAbsolutePath().toString(),
                "--server.address=127.0.0.1",
                "--server.port=" + webPort,
                "--mesh.http.port=" + meshPort,
                "--mesh.data-dir=" + name));
    command.addAll(PATIENCE);
    command.addAll(List.of(properties));
    Path log = Path.of("target", name + ".log");
    Process process =
        new ProcessBuilder(command)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    return new Instance(process, log, webPort, meshPort);
  }

  static int freePort() throws IOException {
    for (int attempt = 1; ; attempt++) {
      try (var socket =
          new ServerSocket(NEXT_PORT.incrementAndGet(), 1, InetAddress.getLoopbackAddress())) {
        return socket.getLocalPort();
      } catch (IOException inUse) {
        if (attempt == 100) {
          throw inUse;
        }
      }
    }
  }

  /** Returns the number of lines in the log that contain a text. */
  long logged(String text) throws IOException {
    return Files.readAllLines(logFile, StandardCharsets.ISO_8859_1).stream()
        .filter(line -> line.contains(text))
        .count();
  }
}
