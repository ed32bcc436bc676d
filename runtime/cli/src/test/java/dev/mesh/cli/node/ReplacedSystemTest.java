package dev.mesh.cli.node;

import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import dev.mesh.cli.client.Ports;
import dev.mesh.events.PeerMode;
import dev.mesh.peer.Peer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A peer replaces its actor system while HTTP requests are running. */
class ReplacedSystemTest {
  @TempDir Path folder;

  private final HttpClient client = HttpClient.newHttpClient();

  @Test
  void answersRunningRequestsAndEndsWatches() throws Exception {
    try (MeshNode node = start()) {
      awaitOk(node);
      String task = "{\"id\":\"t\",\"kind\":\"sleep\",\"payload\":\"PT1H\"}";
      HttpResponse<String> submitted =
          client.send(
              request(node, "/v1/tasks")
                  .header("Content-Type", "application/json")
                  .POST(HttpRequest.BodyPublishers.ofString(task))
                  .build(),
              HttpResponse.BodyHandlers.ofString());
      assertEquals(202, submitted.statusCode(), submitted.body());
      CompletableFuture<HttpResponse<String>> wait =
          client.sendAsync(
              request(node, "/v1/tasks/t?wait=PT60S").build(),
              HttpResponse.BodyHandlers.ofString());
      Iterator<String> watch =
          client
              .send(
                  request(node, "/v1/memory/space?watch=true").build(),
                  HttpResponse.BodyHandlers.ofLines())
              .body()
              .iterator();
      assertEquals("event: ready", watch.next());

      Peer.get(node.mesh().orElseThrow().system())
          .lifecycle()
          .systemObsolete()
          .complete("requested by a test");
      HttpResponse<String> waited = wait.get(SOON.toSeconds(), TimeUnit.SECONDS);
      assertEquals(503, waited.statusCode(), waited.body());
      List<String> events = new ArrayList<>();
      watch.forEachRemaining(events::add);
      assertTrue(events.contains("event: error"), events.toString());
      awaitOk(node);
    }
  }

  private static HttpRequest.Builder request(MeshNode node, String path) {
    return HttpRequest.newBuilder(
        URI.create("http://127.0.0.1:" + node.httpAddress().getPort() + path));
  }

  private MeshNode start() {
    return MeshNode.start(
        MeshNode.configuration(
            ConfigFactory.parseMap(
                Map.of(
                    "mesh.data-dir",
                    folder.toString(),
                    "mesh.expect",
                    1,
                    "mesh.http.port",
                    0,
                    "pekko.remote.artery.canonical.port",
                    Ports.free()))));
  }

  private static void awaitOk(MeshNode node) {
    await().until(() -> node.api().mode() == PeerMode.NORMAL);
  }
}
