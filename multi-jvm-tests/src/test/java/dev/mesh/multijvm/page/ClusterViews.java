package dev.mesh.multijvm.page;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.decision.service.DecisionService;
import dev.mesh.lock.Locks;
import dev.mesh.lock.service.LockService;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.machine.directory.DirectoryClient;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.task.Task;
import dev.mesh.task.schedule.Schedule;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Drives the views of a cluster of three peers, while the peers die one by one. */
final class ClusterViews extends Views {
  /** Shows the chunks of a stream in one line, and counts how often its connection has ended. */
  private static final String FOLLOW =
      """
      const [name, url] = ['%s', '%s'];
      const line = document.body.appendChild(document.createElement('p'));
      line.append(name + ': ');
      window[name + 'Breaks'] = 0;
      const events = new EventSource(url);
      events.addEventListener('chunk', (event) => line.append(JSON.parse(event.data).text));
      events.addEventListener('error', (event) => event.data || window[name + 'Breaks']++);
      """;

  private final MeshCluster cluster;

  ClusterViews(Browser browser, MeshCluster cluster) {
    super(browser, cluster.mesh(0), cluster.peer(0).address().base().toString());
    this.cluster = cluster;
  }

  @Override
  void check() throws IOException {
    look("groups", "replication", "$tasks", "3 of 3 answer");
    lookingCreatesNoRaftGroup();
    look("peers", "peers", "safe to stop one peer", "Ledger 0", " of 128", " of 16");
    browser.press("Replication");
    browser.awaitText("the directory");
    look("metrics", "metrics", "Mean round-trip time");
    assertEquals(List.of(), browser.errors());

    cluster.kill(2);
    look("peers", "peer-lost", "reported by", "is silent", "Do not stop a peer");
    streamsOutliveTheLossOfTheMajority();
    cluster.kill(0);
    browser.awaitText("no connection");
  }

  /** The page follows the stream in its own way, and an application's page by an EventSource. */
  private void streamsOutliveTheLossOfTheMajority() throws IOException {
    client.submit(TestClient.task("talk", "talk", ""));
    long token =
        post("/v1/work", "{'worker':'w','task':'talk','wait':'30s','lease':'10m'}")
            .at("/0/token")
            .asLong();
    browser.run(FOLLOW.formatted("pass", post("/v1/tasks/talk/passes", "{}").get("path").asText()));
    browser.run(FOLLOW.formatted("route", "/v1/tasks/talk/stream"));
    emit(token, 1);
    browser.awaitText("pass: [1]", "route: [1]");

    cluster.kill(1);
    look("", "no-quorum", "cannot take writes", "does not answer");
    browser.open(page + "tasks/talk");
    for (String name : List.of("pass", "route")) {
      await(name + " has asked again without a majority")
          .atMost(TestPeer.TIMEOUT)
          .pollInSameThread()
          .until(
              () -> browser.evaluate("return window.%sBreaks >= 2".formatted(name)),
              "true"::equals);
    }

    cluster.restart(1);
    await().atMost(TestPeer.TIMEOUT).ignoreExceptions().untilAsserted(() -> emit(token, 2));
    browser.awaitText("pass: [1][2]", "route: [1][2]", "say\n[1][2]");
  }

  private void emit(long token, int number) {
    String chunk = "{'token':%d,'steps':[{'name':'note:chunk:%2$d:say','value':'[%2$d]'}]}";
    post("/v1/tasks/talk/steps", chunk.formatted(token, number));
  }

  private JsonNode post(String path, String json) {
    var answer = client.post(path, json.replace('\'', '"'));
    assertEquals(2, answer.status() / 100, answer::toString);
    return answer.body();
  }

  private void lookingCreatesNoRaftGroup() {
    browser.press("Locks");
    browser.awaitText("Nobody holds");
    browser.press("Decisions");
    browser.awaitText("There are no decisions");
    assertEquals(404, client.get("/v1/decisions/none").status());
    Directory directory =
        join(new DirectoryClient(ReplicatedLogExtension.get(mesh.system())).latest());
    assertEquals(Optional.empty(), directory.groupNamed(LockService.GROUP));
    assertEquals(Optional.empty(), directory.groupNamed(DecisionService.GROUP));

    join(
        join(cluster.mesh(1).openSession("ann", Locks.LONGEST_TIMEOUT))
            .lock("first")
            .acquire(TestPeer.TIMEOUT));
    assertEquals(1, join(mesh.locks().list()).size());
    assertEquals(List.of(), join(mesh.schedules().list()));
    join(cluster.mesh(1).schedules().put(Schedule.of("first", "@yearly", Task.of("echo"))));
    assertEquals(1, join(mesh.schedules().list()).size());
  }
}
