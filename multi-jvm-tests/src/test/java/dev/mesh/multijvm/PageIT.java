package dev.mesh.multijvm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.cli.client.Ports;
import dev.mesh.cli.security.KeyFolder;
import dev.mesh.client.ClientException;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.decision.Proposal;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.multijvm.support.Programs;
import dev.mesh.node.MeshNode;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.Tasks;
import dev.mesh.task.schedule.Schedule;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses the live page as a person does. */
class PageIT {
  private static Browser browser;

  private String page;
  private Mesh mesh;

  @BeforeAll
  static void startBrowser() {
    browser = new Browser();
  }

  @AfterAll
  static void stopBrowser() {
    Optional.ofNullable(browser).ifPresent(Browser::close);
  }

  @MeshTest(mode = MeshTest.Mode.ONE_JVM)
  void showsAndChangesALiveMesh(MeshCluster cluster) throws IOException {
    page = cluster.peer(0).address().base() + "/#/";
    mesh = cluster.mesh(0);
    browser.open(page);
    browser.errors();
    look("", "overview", "The mesh takes writes", "Peers up");
    look("groups", "groups", "$tasks", "3 of 3 answer");
    submitsATaskAndShowsItsResultAsText();
    explainsARunningTask(cluster.mesh(1));
    changesOnlyTheTasksOfAFilter();
    showsCoordination();
    look("metrics", "metrics", "Mean round-trip time");
    assertEquals(List.of(), browser.errors());

    cluster.kill(2);
    look("peers", "peers", "reported by");
    cluster.kill(1);
    look("", "no-quorum", "cannot take writes", "does not answer");
    cluster.kill(0);
    browser.awaitText("no connection");
  }

  private void look(String path, String name, String... texts) throws IOException {
    browser.open(page + path);
    browser.awaitText(texts);
    browser.takeScreenshots(name);
  }

  private void submitsATaskAndShowsItsResultAsText() {
    browser.press("Tasks");
    browser.awaitText("No task matches");
    browser.enter("payload", "<b>hello</b>");
    browser.awaitText("completed", "Result", "<b>hello</b>");
  }

  private void explainsARunningTask(Mesh worker) throws IOException {
    join(mesh.tasks().enqueue(Task.of("order").id("order:1").retries(1)));
    look("tasks/order:1", "waiting", "Why it waits", "has a handler for kind 'order'");
    worker.tasks().handle("order", PageIT::chargeAndHang);
    look(
        "tasks/order:1",
        "running",
        "step charge at " + worker.self(),
        "paid 42",
        "the warehouse is closed",
        "packed 3 boxes",
        "PageIT.chargeAndHang");
    browser.press("Cancel");
    browser.confirm();
    browser.awaitText("cancelled");
  }

  private static CompletionStage<byte[]> chargeAndHang(TaskContext task) throws Exception {
    task.step("charge", String.class, () -> "paid 42");
    if (task.attempt() > 1) {
      task.progress("waiting for the lorry");
      task.print("packed 3 boxes\n");
      new CountDownLatch(1).await();
    }
    throw new IOException("the warehouse is closed");
  }

  private void changesOnlyTheTasksOfAFilter() throws IOException {
    Tasks tasks = mesh.tasks();
    tasks.handle(
        "flaky", task -> CompletableFuture.failedStage(new IOException("the server is down")));
    join(
        tasks.enqueueAll(
            IntStream.range(0, 61)
                .mapToObj(i -> Task.of("flaky").id("report-" + i).group(i < 60 ? "night" : "day"))
                .toList()));
    join(tasks.awaitGroup("night", TestPeer.TIMEOUT));
    join(tasks.awaitGroup("day", TestPeer.TIMEOUT));
    join(tasks.pause("flaky"));
    look("tasks?status=failed&group=night", "tasks", "the server is down", "Next page");
    browser.press("Re-run all failed");
    browser.confirm();
    browser.awaitText("Done: 60", "No task matches");
    browser.press("queued");
    browser.awaitText("Cancel all queued", "report-0");
    assertEquals(page + "tasks?status=queued&group=night", browser.url());
    browser.press("Cancel all queued");
    browser.confirm();
    browser.awaitText("Done: 60", "No task matches");
    assertEquals(TaskStatus.FAILED, join(tasks.get("report-60")).status());
  }

  private void showsCoordination() throws IOException {
    join(
        mesh.decisions()
            .propose(
                Proposal.of("deploy version 2").id("deploy").voters(List.of("ann", "bob", "eve"))));
    join(mesh.decisions().vote("deploy", "ann", true));
    look("decisions", "decisions", "deploy version 2", "yes ann", "not voted bob");
    join(join(mesh.openSession("ann", TestPeer.TIMEOUT)).lock("release").acquire(TestPeer.TIMEOUT));
    join(mesh.openSession("bob", TestPeer.TIMEOUT)).lock("release").acquire(TestPeer.TIMEOUT);
    look("locks", "locks", "ann since", "1. bob since");
    join(mesh.schedules().put(Schedule.of("nightly", "0 3 * * *", Task.of("echo"))));
    look("schedules", "schedules", "nightly", "0 3 * * *");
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
      String token =
          Programs.mesh(
                  0, "token", "add", "reader", "--role=read", "--keys", keys, "--mesh", node.url())
              .replaceAll("(?s).*(mesh_\\w{64}).*", "$1");
      browser.open(node.url() + "/#/tasks");
      browser.awaitText("needs a valid token");
      browser.enter("token", token);
      browser.awaitText("No task matches");
      browser.enter("payload", "forbidden");
      browser.awaitText("role");
      MeshClient reader =
          new MeshClient(
              List.of(URI.create(node.url())),
              Credentials.of(authority.authority()).withToken(token),
              Duration.ZERO);
      assertThrows(ClientException.class, () -> reader.post("/v1/backups", new byte[0]));
      assertThrows(ClientException.class, () -> reader.get("/v1/live?a=/v1/tokens"));
    }
  }

  private static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }
}
