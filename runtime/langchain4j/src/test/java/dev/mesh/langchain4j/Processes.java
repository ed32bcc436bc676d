package dev.mesh.langchain4j;

import static dev.mesh.testing.Patience.scaledSeconds;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import dev.mesh.client.RemoteMesh;
import dev.mesh.task.data.TaskHistory;
import dev.mesh.workflow.TaskHandle;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Starts the JVMs of the tests, and one peer that all tests share. Logs go to {@code target}. */
final class Processes {
  static final Duration TIMEOUT = scaledSeconds(120);

  private static Optional<String> peer = Optional.empty();

  private Processes() {}

  static ProcessBuilder java(String log, String... arguments) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "--add-opens=java.base/java.nio=ALL-UNNAMED",
                "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
                "-cp",
                classPath()));
    command.addAll(List.of(arguments));
    Path file = Files.createDirectories(Path.of("target", "jvm-logs")).resolve(log + ".log");
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(file.toFile()));
  }

  /** Leaves out the large jars of {@link RealClientsTest}, which would slow each start. */
  private static String classPath() {
    return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
        .filter(it -> !it.contains("openai-java") && !it.contains("jackson-module-kotlin"))
        .collect(Collectors.joining(File.pathSeparator));
  }

  /** Returns the URL of the peer, which lives as long as this JVM. */
  static synchronized String peer() throws IOException {
    if (peer.isEmpty()) {
      Path data = Files.createTempDirectory(Files.createDirectories(Path.of("target")), "peer");
      int port = freePort();
      Process process =
          java(
                  "peer",
                  "dev.mesh.cli.Main",
                  "up",
                  "--data=" + data,
                  "--host=127.0.0.1",
                  "--port=0",
                  "--http=" + port)
              .start();
      Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
      String url = "http://127.0.0.1:" + port;
      RemoteMesh mesh = RemoteMesh.at(url);
      await().atMost(TIMEOUT).ignoreExceptions().until(() -> mesh.paused().isEmpty());
      peer = Optional.of(url);
    }
    return peer.orElseThrow();
  }

  private static int freePort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    }
  }

  static List<TaskHistory.Entry> historyOf(TaskHandle<?> task) {
    List<TaskHistory.Entry> entries = new ArrayList<>();
    for (Optional<Integer> next = Optional.of(0); next.isPresent(); ) {
      TaskHistory page = task.history(next.get());
      entries.addAll(page.entries());
      next = page.next();
    }
    return entries;
  }

  static String textOf(List<TaskHistory.Entry> entries) {
    return entries.stream()
        .map(it -> it.name() + "=" + new String(it.value().toArray(), UTF_8))
        .collect(Collectors.joining("\n"));
  }
}
