package dev.mesh.cli;

import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.FaultyPeer.Fault;
import dev.mesh.cli.client.Ports;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs a peer in a process of its own, and checks the exit code by which systemd decides. */
@Tag("lane2")
class PeerExitTest {

  @TempDir Path folder;
  private final int httpPort = Ports.free();
  private Process peer;

  @AfterEach
  void stop() throws InterruptedException {
    if (peer != null) {
      peer.destroyForcibly().waitFor();
    }
  }

  @Test
  void waitsForItsTaskAfterTermAndExitsWith0AfterASecondOne() throws Exception {
    start(Fault.HANDLER_HANGS);
    await().until(() -> log().contains(FaultyPeer.HANGS));
    await().until(() -> statusOf("/v1/ready") == 200);
    peer.destroy();
    await().until(() -> statusOf("/v1/ready") == 503);
    assertEquals(200, statusOf("/v1/tasks"));
    peer.destroy();
    assertEquals(0, exitCode(), log());
  }

  @ParameterizedTest
  @CsvSource({
    "ERROR_IN_REPLICAS, because of a fatal error",
    "HTTP_ENDS, the HTTP server has ended by itself",
  })
  void exitsWith1AfterAFault(Fault fault, String reason) throws Exception {
    start(fault);
    assertEquals(1, exitCode(), log());
    assertTrue(log().contains(FaultyPeer.STARTED) && log().contains(reason), log());
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({
    "ERROR_IN_ACTORS, because of a fatal error",
    "ERROR_AT_START, This peer cannot start",
    "ACTORS_END, the actor system has ended by itself",
    "NO_MEMORY, OutOfMemoryError",
    "STORE_FAILS, This peer is stopping because of an error",
  })
  void exitsWith1AfterOtherFaults(Fault fault, String reason) throws Exception {
    exitsWith1AfterAFault(fault, reason);
  }

  @Test
  void systemdRestartsAPeerThatExitsWith1() throws IOException {
    List<String> unit = Files.readAllLines(Path.of("../../config/deploy/mesh.service"));
    assertEquals(
        List.of("Restart=on-failure", "RestartPreventExitStatus=2"),
        unit.stream().filter(it -> it.matches("Restart=.*|\\w+ExitStatus=.*")).toList());
  }

  private void start(Fault fault) throws IOException {
    peer =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Djava.io.tmpdir=" + folder,
                "-Dmesh.node.grace-period=1h",
                "-cp",
                System.getProperty("java.class.path"),
                FaultyPeer.class.getName(),
                "--fault=" + fault,
                "--data=" + folder.resolve("data"),
                "--http=" + httpPort,
                "--port=" + Ports.free())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("log").toFile())
            .start();
  }

  private int statusOf(String path) throws IOException {
    URI uri = URI.create("http://127.0.0.1:" + httpPort + path);
    return ((HttpURLConnection) uri.toURL().openConnection()).getResponseCode();
  }

  private int exitCode() throws Exception {
    assertTrue(peer.waitFor(SOON.toSeconds(), TimeUnit.SECONDS), "still running: " + log());
    return peer.exitValue();
  }

  private String log() throws IOException {
    return Files.readString(folder.resolve("log"));
  }
}
