package dev.mesh.multijvm.proxy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.typesafe.config.ConfigFactory;
import dev.mesh.cli.client.Ports;
import dev.mesh.cli.node.MeshNode;
import dev.mesh.cli.security.KeyFolder;
import dev.mesh.client.ClientException;
import dev.mesh.client.Credentials;
import dev.mesh.client.KeyFile;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMemory;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.Watch;
import dev.mesh.client.worker.RemoteWorker;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.Memory;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.multijvm.support.Programs;
import dev.mesh.task.Task;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Uses a secure peer through the proxies of {@code config/deploy}. */
@Tag("lane2")
class ProxyIT {
  private static final int SEEDS = 60;
  private static final int MAX_NAME_BYTES = 1024;

  /** The parts of names that mean something in a URL. */
  private static final List<String> PARTS =
      List.of(
          "/", "/", ".", "..", "*", "a", "%", "%2F", "?", "#", "+", " ", ";", "\\", "&", "=", "\n",
          "é", "😀");

  @TempDir static Path keys;
  private static MeshNode peer;
  private static Relay relay;
  private static Credentials credentials;

  @BeforeAll
  static void start() throws Exception {
    KeyFolder authority = new KeyFolder(keys);
    authority.init();
    Path key = authority.issue(KeyFolder.FIRST, List.of(), Duration.ofDays(1));
    Files.copy(key, keys.resolve("proxy.pem"));
    Map<String, Object> settings =
        Map.of(
            "mesh.security.keys", key.toString(),
            "mesh.data-dir", keys.resolve("data").toString(),
            "mesh.http.port", 0,
            "pekko.remote.artery.canonical.port", Ports.free());
    peer = MeshNode.start(MeshNode.configuration(ConfigFactory.parseMap(settings)));
    await()
        .atMost(TestPeer.TIMEOUT)
        .untilAsserted(() -> Programs.mesh(0, "status", "--keys", key, "--mesh", peer.url()));
    String token =
        Programs.mesh(0, "token", "add", "ann", "--role=admin", "--keys", key, "--mesh", peer.url())
            .replaceAll("(?s).*(mesh_\\w{64}).*", "$1");
    credentials = Credentials.of(authority.authority()).withToken(token);
    relay =
        new Relay(
            KeyFile.read(key).newContext(),
            credentials.tls().orElseThrow(),
            URI.create(peer.url()).getPort());
  }

  @AfterAll
  static void stop() throws IOException {
    relay.close();
    peer.abort();
  }

  private static Proxy start(String program) throws IOException {
    return Proxy.start(program, keys, relay.ports());
  }

  private static RemoteMesh through(Proxy proxy) {
    return new RemoteMesh(
        new MeshClient(List.of(URI.create(proxy.url())), credentials, TestPeer.TIMEOUT));
  }

  /** Reads a namespace inside the peer, so that no client and no route has a part in it. */
  private static Map<String, String> stored(String namespace) {
    Memory memory = peer.mesh().orElseThrow().memory(namespace);
    return memory.listAll("", Consistency.LINEARIZABLE).toCompletableFuture().join().stream()
        .collect(Collectors.toMap(it -> it.key(), it -> it.entry().value().asUtf8()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"nginx", "haproxy"})
  void aWorkflowAndAWatchOutliveBrokenConnections(String program) throws Exception {
    Set<String> seen = ConcurrentHashMap.newKeySet();
    try (Proxy proxy = start(program);
        RemoteWorker worker = RemoteWorker.of(through(proxy));
        Watch watch = through(proxy).watch(program, "", it -> seen.add(it.key()))) {
      RemoteMesh mesh = through(proxy);
      worker.handle(
          program,
          steps -> {
            steps.step("pack", () -> mesh.put(program, "packed", new byte[1]));
            return CompletableFuture.completedStage(steps.signal(".."));
          });
      String id = mesh.submit(Task.of(program));
      await().atMost(TestPeer.TIMEOUT).until(() -> seen.contains("packed"));

      relay.breakConnections();
      peer.mesh().orElseThrow().memory(program).put("missed", new byte[1]);
      mesh.signal(id, "..", "paid".getBytes(UTF_8));
      assertEquals("paid", new String(mesh.awaitResult(id, TestPeer.TIMEOUT), UTF_8));
      await().atMost(TestPeer.TIMEOUT).until(() -> seen.contains("missed"));
      assertFalse(watch.ended().toCompletableFuture().isDone());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"nginx", "haproxy"})
  void namesArriveUnchanged(String program) throws Exception {
    try (Proxy proxy = start(program)) {
      RemoteMesh mesh = through(proxy);
      Map<String, Map<String, String>> expected = new HashMap<>();
      for (int seed = 1; seed <= SEEDS; seed++) {
        SplittableRandom random = new SplittableRandom(seed);
        String namespace = name(random);
        stored(namespace).keySet().forEach(mesh.memory(namespace)::delete);
        Map<String, String> model = expected.compute(namespace, (name, old) -> new HashMap<>());
        for (int i = 0; i < 4; i++) {
          String key = name(random);
          mesh.put(namespace, key, key.getBytes(UTF_8));
          model.put(key, key);
          assertEquals(key, new String(mesh.get(namespace, key).orElseThrow(), UTF_8));
          if (random.nextInt(4) == 0) {
            assertTrue(mesh.memory(namespace).delete(key));
            model.remove(key);
          }
        }
      }
      expected.forEach((namespace, model) -> assertEquals(model, stored(namespace), namespace));
    }
  }

  private static String name(SplittableRandom random) {
    StringBuilder name = new StringBuilder();
    for (int left = random.nextInt(8) == 0 ? MAX_NAME_BYTES : 1 + random.nextInt(4);
        left > 0;
        left--) {
      String part = PARTS.get(random.nextInt(PARTS.size()));
      if ((name + part).getBytes(UTF_8).length <= MAX_NAME_BYTES) {
        name.append(part);
      }
    }
    return name.toString();
  }

  @ParameterizedTest
  @ValueSource(strings = {"nginx", "haproxy"})
  void aWriteWhoseAnswerIsLostCountsOnce(String program) throws Exception {
    try (Proxy proxy = start(program)) {
      RemoteMemory memory = through(proxy).memory("lost-" + program);
      List<Runnable> writes =
          List.of(
              () -> memory.add("n", 1), () -> memory.update("n", Integer.class, 0, it -> it + 1));
      for (Runnable write : writes) {
        relay.loseNextWritesAnswer();
        assertFalse(assertThrows(ClientException.class, write::run).outcomeKnown());
      }
      assertEquals(Map.of("n", "2"), stored("lost-" + program));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"nginx", "haproxy"})
  void aWriteFindsTheOnlyPeerThatIsReady(String program) throws Exception {
    try {
      for (int ready : relay.ports()) {
        relay.setStarting(relay.ports().stream().filter(it -> it != ready).toList());
        try (Proxy proxy = start(program)) {
          through(proxy).memory("ready-" + program).add("n", 1);
        }
      }
    } finally {
      relay.setStarting(List.of());
    }
    assertEquals(Map.of("n", "3"), stored("ready-" + program));
  }

  @ParameterizedTest
  @ValueSource(strings = {"nginx", "haproxy"})
  void aPythonWorkerStopsInOrder(String program) throws Exception {
    assumeTrue(Programs.find("python3").isPresent(), "python3 is not on the PATH");
    String script =
        """
        import sys
        sys.path.insert(0, "../runtime/python")
        import mesh
        url, token, ca, kind = sys.argv[1:]
        client = mesh.Client(url, token=token, ca=ca)
        worker = mesh.Worker(client)
        worker.handle(kind)(lambda task: task.step("greet", str, "hello"))
        with worker:
            print(client.result(client.submit(kind, id=".." if "nginx" in kind else "."), 90))
        """;
    try (Proxy proxy = start(program)) {
      String token = credentials.token().orElseThrow();
      String ca = keys.resolve("ca.pem").toString();
      assertEquals(
          "hello",
          Programs.run("python3", "-Bc", script, proxy.url(), token, ca, "python-" + program)
              .strip());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"nginx", "haproxy"})
  void manyTasksPassInOneRequest(String program) throws Exception {
    int count = 1_500;
    String line = "{\"kind\":\"nobody\",\"payload\":\"%s\"}\n".formatted("x".repeat(8_000));
    try (Proxy proxy = start(program)) {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create(proxy.url() + "/v1/tasks"))
              .header("Authorization", "Bearer " + credentials.token().orElseThrow())
              .header("Content-Type", "application/x-ndjson")
              .POST(HttpRequest.BodyPublishers.ofString(line.repeat(count)))
              .build();
      HttpClient http =
          HttpClient.newBuilder()
              .version(HttpClient.Version.HTTP_1_1)
              .sslContext(credentials.tls().orElseThrow())
              .build();
      String answers = http.send(request, HttpResponse.BodyHandlers.ofString()).body();
      assertEquals(count, answers.lines().filter(it -> it.contains("queued")).count());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"nginx", "haproxy"})
  void thePageShowsChangesAndItsButtonsWork(String program) throws Exception {
    try (Proxy proxy = start(program);
        Browser browser = new Browser()) {
      RemoteMesh mesh = through(proxy);
      String kind = "page-" + program;
      browser.open(proxy.url() + "#/?prefix=" + kind);
      browser.awaitText("needs a valid token");
      browser.enter("token", credentials.token().orElseThrow());
      browser.awaitText("No kind begins");
      mesh.submit(Task.of(kind));
      browser.awaitText("Pause");
      browser.press("Pause");
      await().atMost(TestPeer.TIMEOUT).until(() -> mesh.paused().contains(kind));
    }
  }
}
