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
import dev.mesh.cli.node.TestNode;
import dev.mesh.client.ClientException;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.RemoteSchedule;
import dev.mesh.http.HttpServer;
import dev.mesh.http.HttpSettings;
import dev.mesh.mcp.TestAgent;
import dev.mesh.persistence.machine.directory.FeatureGate;
import dev.mesh.persistence.store.StoreExtension;
import dev.mesh.protocols.directory.Build;
import dev.mesh.served.Hooks;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.Task;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A mesh that may still have peers of 0.3 accepts what those accept. */
@Tag("lane2")
class HttpAtLevel1Test {
  private static final Duration LONG = scaledSeconds(30);

  @TempDir private static Path folder;
  private static MeshOfOne app;
  private static HttpServer server;
  private static MeshClient client;

  @BeforeAll
  static void start() {
    app = MeshOfOne.start(folder.resolve("data"), "");
    FeatureGate.get(app.system()).imitate(new Build("old", 1, 1), UnaryOperator.identity());
    Mesh mesh = app.mesh().ready().toCompletableFuture().join();
    mesh.tasks().handle("same", task -> CompletableFuture.completedStage(task.payload()));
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

  private static String run(int exitCode, String words) {
    return TestNode.command(exitCode, words + " --mesh=" + server.url());
  }

  @Test
  void refusesToStartAnIdAgain() {
    assertHas("needs feature level 5", run(2, "submit --kind=echo --id=sync --again"));
  }

  @Test
  void refusesAPausedSchedule() {
    assertHas("needs feature level 4", run(2, "schedule add @daily --kind=echo --paused"));
  }

  @Test
  void refusesTheViewOfWorkersAndExplainsATaskWithoutBids() {
    assertHas("need feature level 4", run(2, "workers"));
    run(0, "submit --kind same --id explained --wait 30s");
    assertEquals(1, run(0, "task explained --why").lines().count());
  }

  @Test
  void takesSignalsButNeitherTheirHeadersNorARedelivery() {
    run(0, "submit --kind unhandled --id signalled");
    assertHas("need feature level 4", run(2, "signal signalled go --header user=ada"));
    run(0, "signal signalled go");
    assertHas("feature level", run(2, "repair redeliver signalled signal:go --yes"));
    run(0, "cancel signalled");
    assertHas("before the signal 'late' came", run(1, "signal signalled late"));
  }

  @Test
  void ignoresTagsUnlessTheSenderInsists() throws IOException {
    String fields = "kind = same, tags.customer = ada";
    String warning = "'tags' is ignored: peers of 0.3";
    JsonNode task = json(fields);
    Path file = Files.writeString(folder.resolve("tasks.jsonl"), task.toString());

    assertHas(warning, client.post("/v1/tasks", task).path("warning"));
    assertHas(
        warning, client.postLines("/v1/tasks?tagged=false", List.of(task)).get(0).path("warning"));
    assertHas(warning, new TestAgent(client, "").call("task_submit", fields).path("warnings"));
    assertHas(warning, run(0, "run " + file));

    String strict = "/v1/tasks?tagged=true";
    String refusal = "peers of 0.3 cannot store";
    assertHas(refusal, assertThrows(ClientException.class, () -> client.post(strict, task)));
    assertHas(refusal, client.postLines(strict, List.of(task)).get(0).path("message"));
    assertHas(refusal, run(5, "run --tag a=b " + file));
  }

  @Test
  void ignoresHeadersUnlessTheSenderInsists() {
    JsonNode task = json("kind = same, taskHeaders.user = ada");

    assertHas(
        "'taskHeaders' is ignored: peers of 0.4", client.post("/v1/tasks", task).path("warning"));
    assertHas("peers of 0.4 cannot store", run(2, "submit --kind same --header user=ada"));
    RemoteSchedule schedule =
        RemoteSchedule.of("s", "@daily", Task.of("same").header("user", "ada"));
    assertHas(
        "peers of 0.4 cannot store",
        assertThrows(
            ClientException.class, () -> new RemoteMesh(client).schedules().put(schedule)));
  }

  @Test
  void ignoresATenant() throws IOException {
    JsonNode task = json("kind = same, fairTenant = acme");
    Path file = Files.writeString(folder.resolve("tenants.jsonl"), task.toString());
    String warning = "'fairTenant' is ignored: peers of 0.3";

    assertHas(warning, client.post("/v1/tasks", task).path("warning"));
    assertHas(warning, run(0, "run " + file));
  }

  @Test
  void cancelsOnlyWhatIsOpen() {
    client.post("/v1/tasks", json("id = open, kind = nobody"));
    assertHas("cancelled open", run(0, "cancel --if-open open"));
  }

  @Test
  void keepsDataThatLooksLikeAReference() {
    String data = "{ \"mesh.value\": \"%s-300000\" }".formatted("a".repeat(64));
    JsonNode task = json("id = plain, kind = same").put("payload", data);
    String path = "/v1/tasks?wait=20s";

    assertEquals(data, client.post(path, task).path("result").asText());
    assertEquals(data, client.postLines(path, List.of(task)).get(0).path("result").asText());
    assertEquals(
        data, new TestAgent(client, "").call("task_status", "id = plain").path("result").asText());
    assertHas(data, run(0, "task plain"));
    RemoteMesh remote = RemoteMesh.at(server.url());
    assertEquals(
        data,
        remote
            .await(remote.submit(Task.of("same").payload(data)), LONG)
            .result()
            .orElseThrow()
            .asUtf8());
  }
}
