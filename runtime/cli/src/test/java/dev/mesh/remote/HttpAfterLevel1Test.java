package dev.mesh.remote;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.cli.node.TestNode.json;
import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.JsonNode;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.MeshOfOne;
import dev.mesh.client.ClientException;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.http.HttpServer;
import dev.mesh.http.HttpSettings;
import dev.mesh.mcp.TestAgent;
import dev.mesh.persistence.machine.directory.FeatureGate;
import dev.mesh.persistence.store.StoreExtension;
import dev.mesh.protocols.directory.Build;
import dev.mesh.served.Hooks;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.Task;
import dev.mesh.task.Tasks;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A mesh that has stored a task at level 1, and is now at level 2. */
class HttpAfterLevel1Test {
  private static final Duration LONG = scaledSeconds(30);

  @TempDir private static Path folder;
  private static MeshOfOne app;
  private static HttpServer server;
  private static MeshClient client;

  private static Mesh startWithLevelsUpTo(int level) {
    app = MeshOfOne.start(folder, "");
    FeatureGate gate = FeatureGate.get(app.system());
    gate.imitate(new Build("old", 1, level), UnaryOperator.identity());
    Mesh mesh = app.mesh().ready().toCompletableFuture().join();
    await().atMost(LONG).until(() -> gate.level() == level);
    return mesh;
  }

  @BeforeAll
  static void start() {
    Tasks old = startWithLevelsUpTo(1).tasks();
    old.enqueue(Task.of("invoice").id("old").payload("17")).toCompletableFuture().join();
    app.close();

    Mesh mesh = startWithLevelsUpTo(2);
    Config config =
        ConfigFactory.parseString("mesh.http.port = 0").withFallback(ConfigFactory.load());
    ServedPeer peer =
        new ServedPeer(
            StoreExtension.get(app.system()).store(), mesh.self(), mesh.events(), Hooks.of(config));
    peer.serve(mesh);
    await().atMost(LONG).until(peer::isReady);
    server = HttpServer.start(peer, HttpSettings.of(config));
    client = new MeshClient(List.of(URI.create(server.url())), Credentials.NONE, LONG);
  }

  @AfterAll
  static void stop() {
    server.stop().toCompletableFuture().join();
    app.close();
  }

  @Test
  void aRepeatedSubmissionMayHaveTheFieldsThatWereIgnored() {
    String warning = "already has this task without tags";
    for (String own :
        List.of("tags.team = billing", "fairTenant = acme", "limits = [{key = a, max = 1}]")) {
      String fields = "id = old, kind = invoice, payload = \"17\", " + own;
      JsonNode task = json(fields);

      assertHas(warning, client.post("/v1/tasks", task).path("warning"));
      assertHas(
          warning, client.postLines("/v1/tasks?tagged=true", List.of(task)).get(0).path("warning"));
      assertHas(warning, new TestAgent(client, "").call("task_submit", fields).path("warnings"));

      JsonNode other = json(fields).put("payload", "18");
      assertEquals(
          Optional.of("conflict"),
          assertThrows(ClientException.class, () -> client.post("/v1/tasks", other)).code());
    }
  }

  @Test
  void refusesACancelOfOpenTasksBecauseALeaderOf04CouldNotReadIt() {
    assertHas(
        "peers of 0.4 cannot cancel task 'old' only if it is open",
        assertThrows(ClientException.class, () -> client.delete("/v1/tasks/old?ifOpen=true")));
  }
}
