package dev.mesh.security;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.cli.node.TestNode.command;
import static dev.mesh.cli.node.TestNode.json;
import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.cli.client.Ports;
import dev.mesh.cli.node.NodeException;
import dev.mesh.cli.node.TestNode;
import dev.mesh.cli.security.KeyFolder;
import dev.mesh.client.ClientException;
import dev.mesh.client.Credentials;
import dev.mesh.client.KeyFile;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorker;
import dev.mesh.mcp.TestAgent;
import dev.mesh.task.Task;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Two peers with security on, their clients, and strangers. */
@Tag("lane2")
class SecureMeshTest {
  private static final int REMOTING_PORT = Ports.free();
  private static final int LINK_PORT = Ports.free();

  @TempDir private static Path folder;
  private static TestNode first;
  private static TestNode second;
  private static String asPeer;

  @BeforeAll
  static void start() {
    command(0, "keys init --dir", folder.toString());
    command(0, "keys issue second --days=13 --dir", folder.toString());
    command(0, "keys init --dir", folder.resolve("foreign").toString());
    asPeer = "--keys=" + folder.resolve("peer.pem");
    first =
        start(
            "peer",
            "pekko.remote.artery.canonical.port = %d, mesh.replication.link-port = %d"
                .formatted(REMOTING_PORT, LINK_PORT));
    second = start("second", "");
    first.mesh();
    second.mesh();
  }

  private static TestNode start(String name, String more) {
    return TestNode.start(
        folder.resolve(name),
        "mesh { expect = 2, seeds = [\"127.0.0.1:%d\"], security.keys = \"%s.pem\" }\n%s"
            .formatted(REMOTING_PORT, folder.resolve(name), more));
  }

  @AfterAll
  static void stop() {
    first.node().abort();
    second.node().abort();
  }

  /** Makes a token at one peer, and returns a client that uses it at the other. */
  private static MeshClient newClient(String name, String role) {
    String token =
        first
            .client(Credentials.of(folder.resolve("peer.pem")))
            .post("/v1/tokens", json("name: %s, role: %s".formatted(name, role)))
            .path("token")
            .asText();
    return withToken(token);
  }

  private static MeshClient withToken(String token) {
    return second.client(Credentials.of(folder.resolve("ca.pem")).withToken(token));
  }

  private static void assertRefused(String reason, Executable request) {
    assertHas(reason, assertThrows(ClientException.class, request).getMessage());
  }

  @Test
  void aWorkerWithoutANameWorksUnderTheNameOfItsToken() {
    RemoteMesh remote = new RemoteMesh(newClient("packer", "work"));
    try (RemoteWorker worker = RemoteWorker.of(remote)) {
      worker.handle(
          "pack", steps -> CompletableFuture.completedStage(steps.step("box", () -> new byte[1])));
      assertEquals("packer", remote.run(Task.of("pack"), SOON).peer().orElseThrow().value());
    }
  }

  @Test
  void aClientWithoutATokenLearnsOnlyWhetherThePeerIsReady() {
    MeshClient stranger = second.client(Credentials.of(folder.resolve("ca.pem")));

    assertEquals(json("ready: true"), stranger.get("/v1/ready"));
    for (String path :
        List.of("/v1/health", "/v1/tasks", "/v1/ready/../peers", "/metrics", "/mcp", "/nothing")) {
      assertRefused("the token is missing", () -> stranger.get(path));
    }
    assertRefused("wrong or revoked", () -> withToken("mesh_guessed").get("/v1/health"));
  }

  @Test
  void aTokenWorksAtEveryPeerUntilItIsRevoked() {
    String token = first.run(0, "token add brief --role=admin", asPeer);
    MeshClient client = withToken(token);
    assertFalse(client.get("/v1/memory/mesh.tokens").toString().contains(token.substring(5)));
    assertHas("brief", first.run(0, "token list", asPeer));
    assertHas("already", first.run(1, "token add brief", asPeer));

    first.run(0, "token revoke brief", asPeer);
    await().untilAsserted(() -> assertRefused("wrong or revoked", () -> client.get("/v1/health")));
  }

  @Test
  void aWatchEndsWhenItsTokenIsRevoked() throws Exception {
    String token = first.run(0, "token add watcher --role=read", asPeer);
    Iterator<String> events =
        HttpClient.newBuilder()
            .sslContext(KeyFile.read(folder.resolve("ca.pem")).newContext())
            .build()
            .send(
                HttpRequest.newBuilder(
                        URI.create(second.node().url() + "/v1/memory/watched?watch=true"))
                    .header("Authorization", "Bearer " + token)
                    .build(),
                HttpResponse.BodyHandlers.ofLines())
            .body()
            .iterator();
    assertHas("ready", events.next());

    first.run(0, "token revoke watcher", asPeer);
    await().untilAsserted(() -> assertRefused("revoked", () -> withToken(token).get("/v1/health")));
    first.mesh().memory("watched").put("secret", new byte[1]);
    events.forEachRemaining(line -> assertFalse(line.contains("secret"), line));
  }

  @Test
  void othersDoNotLearnTheIdOfASession() {
    MeshClient holder = newClient("holder", "work");
    String session = holder.post("/v1/sessions", json("timeout: 10m")).path("id").asText();
    holder.post("/v1/locks/held", json("").put("session", session));
    holder.put("/v1/memory/held/held?session=" + session, json(""));

    MeshClient other = newClient("other", "work");
    for (String path : List.of("/v1/locks", "/v1/locks/held", "/v1/memory/held")) {
      assertHas(session.substring(0, 8) + "...", other.get(path));
      assertFalse(other.get(path).toString().contains(session), path);
    }
  }

  @Test
  void onlyAnAdminListsTheNamespacesOfTheMesh() {
    MeshClient worker = newClient("lister", "work");
    worker.put("/v1/memory/meshes/a", json(""));

    assertHas("meshes", worker.get("/v1/memory"));
    for (String query : List.of("", "?prefix=mesh.tok", "?after=mesh.tokenr")) {
      assertFalse(worker.get("/v1/memory" + query).toString().contains("mesh."), query);
    }
    assertHas("mesh.tokens", newClient("chief", "admin").get("/v1/memory?prefix=mesh."));
  }

  @Test
  void aReaderChangesNothing() {
    MeshClient reader = newClient("reader", "read");

    assertTrue(reader.get("/v1/tasks").isArray());
    for (String path :
        List.of(
            "tasks",
            "work",
            "sessions",
            "locks/a",
            "decisions",
            "memory/a",
            "groups/a/begin",
            "schedules/a")) {
      assertRefused("needs the role work", () -> reader.post("/v1/" + path, json("")));
    }
    TestAgent agent = new TestAgent(reader, "");
    agent.call("task_ready", "");
    Stream.of(
            "task_submit:",
            "task_claim:",
            "memory_usage:action=store",
            "memory_usage:action=delete",
            "daa_consensus:proposal=p",
            "daa_consensus:proposal_id=p,vote=true",
            "neural_patterns:action=learn,operation=o")
        .map(call -> call.split(":", 2))
        .forEach(call -> assertHas("needs the role work", agent.refusal(call[0], call[1])));
  }

  @Test
  void aWorkerCannotBecomeAnAdmin() {
    MeshClient worker = newClient("worker", "work");

    for (String path :
        List.of(
            "tokens",
            "%74okens",
            "tasks/../tokens",
            "peers/a/leave",
            "consensus/0/transfer",
            "kinds/a/pause",
            "workers/a/drain",
            "kinds/a/retention?method=PUT",
            "kinds/a/retention?method=DELETE",
            "tasks/a/repairs")) {
      assertRefused("needs the role admin", () -> worker.post("/v1/" + path, json("")));
    }
    assertEquals("work", worker.get("/v1/caller").path("role").asText());
    assertRefused("belongs to the mesh", () -> worker.put("/v1/memory/mesh%2Etokens/me", json("")));
    TestAgent agent = new TestAgent(worker, "");
    assertHas(
        "belongs to the mesh",
        agent.refusal("memory_usage", "action: list, namespace: mesh.tokens"));
    assertHas(
        "needs the role admin",
        agent.refusal("daa_fault_tolerance", "agentId: other, strategy: failover_recovery"));
  }

  @Test
  void votesClaimsAndMessagesCountOnlyUnderTheTokensName() {
    MeshClient ann = newClient("ann", "work");
    MeshClient eve = newClient("eve", "work");
    ann.post("/v1/decisions", json("id: d, body: b, voters: [ann]"));
    ann.post("/v1/tasks", json("id: t, kind: manual"));
    String result =
        "result: r, token: " + ann.post("/v1/work", json("task: t, lease: 10m")).at("/0/token");

    assertRefused(
        "cannot act as 'ann'",
        () -> eve.post("/v1/decisions/d/votes", json("voter: ann, approve: false")));
    assertRefused("cannot act as 'ann'", () -> eve.post("/v1/work", json("worker: ann, task: t")));
    assertRefused(
        "cannot act as 'ann'", () -> new TestAgent(eve, "agent=ann").call("read_messages", ""));
    assertRefused("'eve' does not hold", () -> eve.post("/v1/tasks/t/result", json(result)));
    String steps = result.replace("result: r", "steps: [{name: a}]");
    String history = result.replace("result: r, token: ", "/v1/tasks/t/steps?token=");
    assertRefused("'eve' does not hold", () -> eve.post("/v1/tasks/t/steps", json(steps)));
    assertRefused("'eve' does not hold", () -> eve.get(history));
    ann.post("/v1/tasks/t/steps", json(steps));
    assertEquals("a", ann.get(history).at("/steps/0/name").asText());
    TestAgent agent = new TestAgent(eve, "");
    assertHas("'eve' does not hold", agent.refusal("task_complete", "id: t, " + result));
    assertHas(
        "cannot act as 'ann'",
        agent.refusal("daa_communication", "from: ann, to: all, message: m"));
    assertHas(
        "cannot act as 'ann'",
        agent.refusal("daa_consensus", "agents: ann, proposal_id: d, vote: reject"));

    assertEquals(
        "approved",
        ann.post("/v1/decisions/d/votes", json("approve: true")).path("status").asText());
    assertEquals("completed", ann.post("/v1/tasks/t/result", json(result)).path("status").asText());
  }

  @Test
  void thePortsForPeersRefuseAStrangersHandshake() throws IOException {
    KeyFile foreign = KeyFile.read(folder.resolve("foreign/peer.pem"));
    KeyFile trustOnly = KeyFile.read(folder.resolve("ca.pem"));
    KeyFile forged =
        new KeyFile(foreign.key(), List.of(foreign.certificate(), trustOnly.authority()));

    for (KeyFile keys : List.of(trustOnly, forged)) {
      assertEquals(-1, firstByte(keys, REMOTING_PORT));
      assertEquals(-1, firstByte(keys, LINK_PORT));
    }
    assertEquals(
        1,
        firstByte(KeyFile.read(folder.resolve("peer.pem")), LINK_PORT),
        "a peer gets heartbeats");
  }

  @Test
  void aRevokedKeyIsShutOutOfAllPortsAndOpenConnections() throws Exception {
    command(0, "keys issue stolen --dir", folder.toString());
    Path file = folder.resolve("stolen.pem");
    KeyFile stolen = KeyFile.read(file);
    Iterator<String> events =
        HttpClient.newBuilder()
            .sslContext(stolen.newContext())
            .build()
            .send(
                HttpRequest.newBuilder(
                        URI.create(first.node().url() + "/v1/memory/spied?watch=true"))
                    .build(),
                HttpResponse.BodyHandlers.ofLines())
            .body()
            .iterator();
    assertHas("ready", events.next());
    command(0, "keys renew stolen --dir", folder.toString());

    assertHas("is revoked", second.run(0, "keys revoke", file.toString(), asPeer));
    await().pollInterval(Duration.ofMillis(300)).until(() -> firstByte(stolen, LINK_PORT) == -1);
    assertEquals(-1, firstByte(stolen, REMOTING_PORT));
    assertEquals(-1, firstByte(stolen, first.node().httpAddress().getPort()));
    first.mesh().memory("spied").put("secret", new byte[1]);
    assertThrows(
        UncheckedIOException.class,
        () -> events.forEachRemaining(line -> assertFalse(line.contains("secret"), line)));

    // The keys of another file know only what the data folder says, as after a restart.
    Path copy = Files.copy(folder.resolve("peer.pem"), folder.resolve("restarted.pem"));
    Config restarted =
        ConfigFactory.parseMap(
            Map.of(
                PeerKeys.SETTING,
                copy.toString(),
                "mesh.data-dir",
                folder.resolve("peer").toString()));
    Set<String> expected = Set.of(RevokedKeys.idOf(stolen.certificate()));
    await().until(() -> PeerKeys.of(restarted).orElseThrow().revoked().all(), expected::equals);
  }

  @Test
  void neitherThePeersOwnKeyNorTheCaCanBeRevoked() {
    assertHas(
        "itself uses", first.run(1, "keys revoke", folder.resolve("peer.pem").toString(), asPeer));
    assertHas(
        "belongs to the CA",
        first.run(2, "keys revoke", folder.resolve("ca.pem").toString(), asPeer));
    assertRefused(
        "needs the role admin", () -> newClient("revoker", "work").delete("/v1/keys/peer"));
  }

  /** Returns -1 if the other end closes the connection. */
  private static int firstByte(KeyFile keys, int port) throws IOException {
    try (Socket socket = keys.newContext().getSocketFactory().createSocket("127.0.0.1", port)) {
      socket.setSoTimeout((int) SOON.toMillis());
      try {
        return socket.getInputStream().read();
      } catch (SSLException | SocketException e) {
        return -1;
      }
    }
  }

  @Test
  void aRunningPeerTakesARenewedCertificateButNotADamagedFile() throws IOException {
    MeshClient admin = first.client(Credentials.of(folder.resolve("peer.pem")));
    Path file = folder.resolve("second.pem");
    KeyFile old = KeyFile.read(file);
    await()
        .untilAsserted(
            () -> assertHas("valid only until " + old.expires(), admin.get("/v1/status")));

    assertHas(
        "second.pem\",\"expires\":\"",
        command(0, "keys renew second --json --dir", folder.toString()));
    KeyFile renewed = KeyFile.read(file);
    assertEquals(renewed.certificate(), presentedTo(old));

    Files.writeString(file, "damaged");
    assertEquals(renewed.certificate(), presentedTo(old));
    String status =
        await()
            .until(
                () -> admin.get("/v1/status").toString(),
                it -> it.contains("still uses its old keys"));
    assertFalse(status.contains("valid only until"), status);
  }

  private static Object presentedTo(KeyFile keys) throws IOException {
    try (Socket socket =
        keys.newContext()
            .getSocketFactory()
            .createSocket("127.0.0.1", second.node().httpAddress().getPort())) {
      return ((SSLSocket) socket).getSession().getPeerCertificates()[0];
    }
  }

  @Test
  void aPeerDoesNotStartUnprotectedOrWithUnusableKeys() throws Exception {
    String data = "--data=" + folder.resolve("unused");
    KeyFile mixed =
        new KeyFile(
            KeyFile.read(folder.resolve("foreign/peer.pem")).key(),
            KeyFile.read(folder.resolve("peer.pem")).chain());
    Files.writeString(folder.resolve("mixed.pem"), mixed.toPem());
    Path expired = new KeyFolder(folder).issue("expired", List.of(), Duration.ofHours(-1));

    assertHas("--insecure", command(2, "up --host=192.0.2.1", data));
    assertHas(
        "--insecure",
        assertThrows(
            NodeException.class,
            () -> TestNode.start(folder.resolve("unused"), "mesh.http.host = \"0.0.0.0\"")));
    assertHas("exclude each other", command(2, "up --secure --insecure", data));
    assertHas(
        "not the key file of a peer",
        command(2, "up", data, "--secure=" + folder.resolve("ca-key.pem")));
    assertHas("does not belong", command(2, "up", data, "--secure=" + folder.resolve("mixed.pem")));
    assertHas("expired at", command(2, "up", data, "--secure=" + expired));
  }

  @Test
  void keysAreNeverReplacedByMistakeOrReadableByOthers() throws IOException {
    assertHas("has a CA already", command(1, "keys init --dir", folder.toString()));
    assertHas("mesh keys renew peer", command(1, "keys issue peer --dir", folder.toString()));
    assertHas("cannot have the name", command(2, "keys renew ca-key --dir", folder.toString()));
    assertEquals(
        PosixFilePermissions.fromString("rw-------"),
        Files.getPosixFilePermissions(folder.resolve("ca-key.pem")));
  }
}
