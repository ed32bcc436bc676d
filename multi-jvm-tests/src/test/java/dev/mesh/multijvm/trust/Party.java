package dev.mesh.multijvm.trust;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.Ports;
import dev.mesh.multijvm.support.Programs;
import dev.mesh.testkit.PeerAddress;
import dev.mesh.testkit.PeerLogs;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;

/** A participant of pBFT: a process with a mesh of its own, and the {@link TallyApplication}. */
final class Party {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  final PeerProcess peer;

  /** The line for a trust list, with the party's first key. */
  final String line;

  private final Path list;
  private final URI tally;

  /** Makes a key in an empty folder, and starts nothing. */
  Party(String name, boolean isReplica, Path folder) throws IOException {
    String data = "--data=" + folder.resolve("data");
    line =
        Programs.mesh(
                0, "keys", "trust", name, isReplica ? "127.0.0.1:" + Ports.free() : "client", data)
            .strip();
    list = folder.resolve("list");
    int tallyPort = Ports.free();
    tally = address(tallyPort).base();
    String settings =
        """
        mesh { pbft.trust-list = "%s", replication.call-timeout = 1m }
        pekko.extensions = ["%s"]
        tally.port = %s
        """
            .formatted(list, TallyApplication.class.getName(), tallyPort);
    Path config = Files.writeString(folder.resolve("peer.conf"), settings);
    int http = Ports.free();
    peer =
        new PeerProcess(
            name,
            PeerLogs.of("TrustChangeIT", folder.getFileName().toString()),
            address(http),
            folder.resolve("executions"),
            List.of(),
            List.of(
                "up",
                "--name=" + name,
                "--port=" + Ports.free(),
                "--http=" + http,
                data,
                "--config=" + config));
  }

  private static PeerAddress address(int port) {
    return new PeerAddress(URI.create("http://127.0.0.1:" + port));
  }

  void start(Path trustList) throws IOException {
    Files.writeString(list, Files.readString(trustList));
    peer.start();
  }

  /** Waits until the application has joined its group. */
  void awaitStarted() {
    await(peer.name() + " has started")
        .atMost(TestPeer.TIMEOUT.multipliedBy(5))
        .failFast(() -> !peer.jvm().isAlive())
        .pollInterval(Duration.ofSeconds(1))
        .until(peer.client()::health, Optional.of("ok")::equals);
    eventually(() -> Programs.assertHas("tally", mesh(0, "trust", "status")));
  }

  /** Runs a command at this party's peer, and returns its output. */
  String mesh(int exitCode, Object... arguments) {
    return Programs.mesh(
        exitCode,
        Stream.concat(Stream.of(arguments), Stream.of("--mesh=" + peer.address().base()))
            .toArray());
  }

  /** Sends a command once, and returns its count or its failure. */
  String count(String command) {
    HttpRequest request =
        HttpRequest.newBuilder(tally)
            .timeout(TestPeer.TIMEOUT)
            .POST(HttpRequest.BodyPublishers.ofString(command))
            .build();
    return HTTP.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join().body();
  }

  String counts() {
    return count("");
  }

  List<JsonNode> events(String name) {
    return peer.client().events().stream()
        .filter(it -> it.path("event").asText().equals(name))
        .toList();
  }

  void awaitSettled(int epoch, String role) {
    eventually(() -> {
      JsonNode it = peer.client().get("/v1/trust").body();
      assertEquals(
          List.of(epoch, role, true),
          List.of(
              it.path("epoch").asInt(), it.path("role").asText(), it.path("settled").asBoolean()),
          it::toString);
    });
  }

  void eventually(ThrowingRunnable check) {
    await(peer.name())
        .atMost(TestPeer.TIMEOUT)
        .ignoreExceptionsMatching(it -> it.getCause() instanceof IOException)
        .untilAsserted(check);
  }
}
