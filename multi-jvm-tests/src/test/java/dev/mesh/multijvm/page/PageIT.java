package dev.mesh.multijvm.page;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.cli.client.Ports;
import dev.mesh.cli.node.MeshNode;
import dev.mesh.cli.security.KeyFolder;
import dev.mesh.client.ClientException;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.decision.Proposal;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.multijvm.support.Programs;
import dev.mesh.task.Task;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestClients;
import dev.mesh.testkit.TestPeer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses the live page as a person does. The subclasses of {@link Views} have the steps. */
@Tag("lane2")
class PageIT {
  private static Browser browser;
  private static MeshNode shared;

  @BeforeAll
  static void start(@TempDir Path folder) {
    Map<String, Object> settings =
        Map.of(
            "mesh.data-dir",
            folder.toString(),
            "mesh.http.port",
            0,
            "pekko.remote.artery.canonical.port",
            Ports.free());
    shared = MeshNode.start(MeshNode.configuration(ConfigFactory.parseMap(settings)));
    browser = new Browser();
    TestClient client = TestClients.of(shared.url());
    await().atMost(TestPeer.TIMEOUT).until(client::health, Optional.of("ok")::equals);
  }

  @AfterAll
  static void stop() {
    Optional.ofNullable(shared).ifPresent(MeshNode::abort);
    Optional.ofNullable(browser).ifPresent(Browser::close);
  }

  @BeforeEach
  void leaveThePage() {
    browser.open("about:blank");
    browser.errors();
  }

  @Test
  void overview() throws Exception {
    check(new OverviewViews(browser, shared.mesh().orElseThrow(), shared.url()));
  }

  @Test
  void tasks() throws Exception {
    check(new TaskViews(browser, shared.mesh().orElseThrow(), shared.url()));
  }

  @Test
  void coordination() throws Exception {
    check(new CoordinationViews(browser, shared.mesh().orElseThrow(), shared.url()));
  }

  @Test
  void failures() throws Exception {
    check(new FailureViews(browser, shared.mesh().orElseThrow(), shared.url()));
  }

  @Test
  void workers() throws Exception {
    check(new WorkerViews(browser, shared.mesh().orElseThrow(), shared.url()));
  }

  @Test
  void stuckTasks() throws Exception {
    check(new StuckViews(browser, shared.mesh().orElseThrow(), shared.url()));
  }

  @Test
  void causes() throws Exception {
    check(new CauseViews(browser, shared.mesh().orElseThrow(), shared.url()));
  }

  @Test
  void keys() throws Exception {
    check(new KeyViews(browser, shared.mesh().orElseThrow(), shared.url()));
  }

  @Test
  void workflows() throws Exception {
    check(new WorkflowViews(browser, shared.mesh().orElseThrow(), shared.url()));
  }

  @Test
  void timeline() throws Exception {
    check(new TimelineViews(browser, shared.mesh().orElseThrow(), shared.url()));
  }

  @Test
  void unevenRuns() throws Exception {
    check(new UnevenRunViews(browser, shared.mesh().orElseThrow(), shared.url()));
  }

  @Test
  void barsMatchWhatHandlersHaveRecorded() throws Exception {
    check(new DrawnRunViews(browser, shared.mesh().orElseThrow(), shared.url()));
  }

  @Test
  void values() throws Exception {
    check(new ValueViews(browser, shared.mesh().orElseThrow(), shared.url()));
  }

  private static void check(Views views) throws Exception {
    views.check();
    assertEquals(List.of(), browser.errors());
  }

  @Test
  void followsOnlyAnswersThatAreOneJsonValue() throws Exception {
    Views.join(shared.mesh().orElseThrow().memory("raw", String.class).put("key", "\n\nevent: b"));
    assertEquals(
        400, TestClients.of(shared.url()).get("/v1/live?a=/v1/memory/raw%3Fwatch%3Dtrue").status());
    try (Stream<String> lines =
        HttpClient.newHttpClient()
            .send(
                HttpRequest.newBuilder(URI.create(shared.url() + "/v1/live?a=/v1/memory/raw/key"))
                    .build(),
                HttpResponse.BodyHandlers.ofLines())
            .body()) {
      String answer = lines.filter(line -> line.startsWith("data:")).findFirst().orElseThrow();
      assertTrue(answer.contains("does not answer with one JSON value"), answer);
    }
  }

  @Test
  void browsersKeepOnlyTheFilesOfThisStart() throws Exception {
    HttpResponse<String> index = fetch("");
    String script = index.body().replaceAll("(?s).*\"(page/\\w+/main.js)\".*", "$1");
    assertEquals(Optional.of("no-store"), index.headers().firstValue("Cache-Control"));
    HttpResponse<String> kept = fetch(script);
    assertTrue(kept.headers().firstValue("Cache-Control").orElseThrow().contains("immutable"));
    HttpResponse<String> ofAnotherStart = fetch("page/00000000/main.js");
    assertEquals(kept.body(), ofAnotherStart.body());
    assertEquals(Optional.of("no-store"), ofAnotherStart.headers().firstValue("Cache-Control"));
  }

  private static HttpResponse<String> fetch(String path) throws Exception {
    HttpRequest request = HttpRequest.newBuilder(URI.create(shared.url() + "/" + path)).build();
    return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
  }

  @MeshTest(mode = MeshTest.Mode.ONE_JVM)
  void cluster(MeshCluster cluster) throws Exception {
    new ClusterViews(browser, cluster).check();
  }

  @Test
  void aSecureMeshShowsDataOnlyForAToken(@TempDir Path folder) throws Exception {
    KeyFolder authority = new KeyFolder(folder);
    authority.init();
    Path keys = authority.issue(KeyFolder.FIRST, List.of(), Duration.ofDays(1));
    Map<String, Object> settings =
        Map.of(
            "mesh.security.keys",
            keys.toString(),
            "mesh.data-dir",
            folder.resolve("data").toString(),
            "mesh.http.port",
            0,
            "pekko.remote.artery.canonical.port",
            Ports.free());
    try (MeshNode node = MeshNode.start(MeshNode.configuration(ConfigFactory.parseMap(settings)))) {
      await()
          .atMost(TestPeer.TIMEOUT)
          .untilAsserted(() -> Programs.mesh(0, "status", "--keys", keys, "--mesh", node.url()));
      String token = addToken(node, keys, "reader", "read");
      browser.open(node.url() + "/#/tasks");
      browser.awaitText("needs a valid token");
      browser.enter("token", token);
      browser.awaitText("No task matches");
      assertFalse(browser.text().contains("Submit a task"));
      assertFalse(browser.text().contains("Cancel all"));
      MeshClient reader =
          new MeshClient(
              List.of(URI.create(node.url())),
              Credentials.of(authority.authority()).withToken(token),
              Duration.ZERO);
      assertThrows(ClientException.class, () -> reader.post("/v1/backups", new byte[0]));
      assertThrows(ClientException.class, () -> reader.get("/v1/live?a=/v1/tokens"));
      offersOnlyWhatATokenMayDo(node, keys);
    }
  }

  private static String addToken(MeshNode node, Path keys, String name, String role)
      throws Exception {
    return Programs.mesh(
            0, "token", "add", name, "--role", role, "--keys", keys, "--mesh", node.url())
        .replaceAll("(?s).*(mesh_\\w{64}).*", "$1");
  }

  private static void offersOnlyWhatATokenMayDo(MeshNode node, Path keys) throws Exception {
    Mesh mesh = node.mesh().orElseThrow();
    Views.join(mesh.decisions().propose(Proposal.of("ship?").voters(List.of("reader", "ada"))));
    Views.join(mesh.tasks().enqueue(Task.of("idle").id("idle")));
    browser.open(node.url() + "/#/decisions");
    browser.awaitText("not voted ada");
    assertFalse(browser.text().contains("Approve"));
    signIn(addToken(node, keys, "ada", "work"));
    browser.awaitText("Approve");
    browser.press("Approve");
    browser.confirm();
    browser.awaitText("yes ada");
    assertFalse(browser.text().contains("Approve"));
    browser.open(node.url() + "/#/tasks/idle?view=history");
    browser.awaitText("Repairs need the role admin");
    assertFalse(browser.text().contains("Run from"));
    signIn(addToken(node, keys, "boss", "admin"));
    browser.awaitText("Run from the beginning…");
  }

  private static void signIn(String token) {
    browser.run("sessionStorage.clear(); location.reload()");
    browser.awaitText("needs a valid token");
    browser.enter("token", token);
  }
}
