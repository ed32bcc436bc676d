package dev.mesh.cli.operations;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.cli.node.TestNode.json;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.node.TestNode;
import dev.mesh.client.ClientException;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.client.operator.RemoteOperator;
import dev.mesh.client.operator.WorkerList;
import dev.mesh.peer.Peer;
import dev.mesh.task.calls.MeshTasks;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Looks at the workers of a real peer with two ledgers. Each program has the name of its kind. */
class WorkersCommandTest {
  private static TestNode peer;
  private static MeshClient client;

  @BeforeAll
  static void start(@TempDir Path folder) {
    peer = TestNode.start(folder, "mesh.replication.ledgers = 2");
    peer.mesh();
    client = peer.client(Credentials.NONE);
  }

  @AfterAll
  static void stop() {
    peer.close();
  }

  private static void submit(String fields) {
    client.post("/v1/tasks", json(fields));
  }

  private static JsonNode claim(String kind, String fields) {
    return client.post(
        "/v1/work", json("worker = %s, kinds = [%s], %s".formatted(kind, kind, fields)));
  }

  private static List<WorkerList.Worker> named(String name) {
    return new RemoteOperator(client)
        .workers().value().workers().stream().filter(it -> it.name().equals(name)).toList();
  }

  private static String words(String command) {
    return peer.run(0, command).replaceAll(" +", " ");
  }

  @Test
  void showsFailuresAndBids() {
    submit("id = m, kind = mail, retries = 0");
    JsonNode task = claim("mail", "capabilities = [smtp], wait = 30s").get(0);
    assertLinesMatch(
        List.of(
            "running.*",
            "",
            "bids at the award score capability load performance resources fate",
            "mail( [01]\\.\\d{3}){5} won"),
        words("task m --why").lines().toList());
    assertHas("\"fate\":\"won\"", words("task m --why --json"));

    client.post("/v1/tasks/m/result", json("error = no relay, token = " + task.get("token")));
    assertHas("smtp mail\n", words("workers"));
    assertHas("mail mail not resting 1 of 1 no relay", words("workers"));
  }

  @Test
  void addsTheDemandOfAllLedgersAndCapabilities() {
    assertEquals(0, client.get("/v1/demand/scan").path("slotsNeeded").asInt(-1));
    for (int i = 0; i < 8; i++) {
      submit("id = s%s, kind = scan, capabilities = [%s]".formatted(i, i < 3 ? "gpu" : ""));
    }
    claim("scan", "wait = 30s");
    assertEquals(8, client.get("/v1/demand/scan").path("slotsNeeded").asInt());
    assertHas("scan gpu 0 3 3 0", words("workers"));
    // The leaders learn of the peer's own kinds from its first bid.
    await()
        .untilAsserted(
            () -> assertHas("{\"kind\":\"echo\",\"slotsNeeded\":0,", client.get("/v1/demand")));
  }

  @Test
  void drainsOneProgramOrAllOfAName() {
    String session = "session = " + client.post("/v1/sessions", json("timeout = 5m")).get("id");
    await()
        .until(() -> claim("pack", session).isEmpty() && named("pack").get(0).id().contains("@"));
    String one = named("pack").get(0).id();
    peer.run(0, "workers --drain " + one);
    submit("kind = pack");
    assertEquals(0, claim("pack", session).size());
    assertEquals(1, claim("pack", "wait = 30s").size());

    peer.run(0, "workers --drain pack");
    assertHas("drained: pack, " + one, words("workers"));
    assertHas("all workers with the name 'pack'", peer.run(1, "workers --undo --drain " + one));
    assertThrows(
        ClientException.class, () -> client.post("/v1/workers/pack/drain", json("undo = true")));
    peer.run(0, "workers --drain pack --undo");
    submit("kind = pack");
    assertEquals(1, claim("pack", "wait = 30s, " + session).size());
  }

  @Test
  void drainsAPeerByItsId() {
    String id = peer.mesh().self().value();
    assertHas("give its id " + id, peer.run(1, "workers --drain " + peer.mesh().self().name()));
    peer.run(0, "workers --drain " + id);
    await().untilAsserted(() -> assertHas(id + " peer drained", words("workers")));
    peer.run(0, "workers --undo --drain " + id);
    await().untilAsserted(() -> assertHas(id + " peer idle", words("workers")));
  }

  @Test
  void endsTheDrainOfAProgramThatHasGone() {
    ((MeshTasks) Peer.get(peer.mesh().system()).lifecycle().tasks().orElseThrow())
        .workers()
        .setDrained("old@0a1b2c3d", true)
        .toCompletableFuture()
        .join();
    assertHas("drained: old@0a1b2c3d (gone)", words("workers"));
    peer.run(0, "workers --drain old --undo");
    assertEquals(0, client.get("/v1/workers").get("drains").size());
  }

  @Test
  void refusesWrongNames() {
    assertHas("knows no worker 'nobody'", peer.run(1, "workers --drain nobody"));
    assertHas("knows no worker 'nobody'", peer.run(1, "workers --drain nobody --undo"));
    assertHas("'a@b' cannot name a worker", peer.run(2, "workers --drain a@b"));
    assertHas("give --drain WORKER", peer.run(2, "workers --undo"));
  }
}
