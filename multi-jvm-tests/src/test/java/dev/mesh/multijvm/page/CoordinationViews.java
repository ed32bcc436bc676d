package dev.mesh.multijvm.page;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.Mesh;
import dev.mesh.decision.Proposal;
import dev.mesh.memory.Transaction;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.task.Task;
import dev.mesh.task.schedule.Schedule;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.util.List;

/** Drives the views of groups, schedules, memory, agents, locks and decisions. */
final class CoordinationViews extends Views {
  CoordinationViews(Browser browser, Mesh mesh, String url) {
    super(browser, mesh, url);
  }

  @Override
  void check() throws IOException {
    join(
        mesh.decisions()
            .propose(
                Proposal.of("deploy version 2").id("deploy").voters(List.of("ann", "bob", "eve"))));
    join(mesh.decisions().vote("deploy", "ann", true));
    look("decisions", "decisions", "deploy version 2", "yes ann", "not voted bob");
    join(join(mesh.openSession("ann", TestPeer.TIMEOUT)).lock("release").acquire(TestPeer.TIMEOUT));
    join(mesh.openSession("bob", TestPeer.TIMEOUT)).lock("release").acquire(TestPeer.TIMEOUT);
    look("locks", "locks", "ann since", "1. bob since");
    browser.enter("prefix", "other");
    browser.awaitText("No lock matches");
    pausesAndRunsASchedule();
    showsAndCancelsAGroup();
    findsEntriesOfTheMemory();
    showsWhatAnAgentHolds();
  }

  private void pausesAndRunsASchedule() throws IOException {
    Task task = Task.of("echo").payload("<b>report</b>");
    join(mesh.schedules().put(Schedule.of("yearly", "0 3 1 1 *", task)));
    browser.open(page + "schedules/yearly");
    browser.awaitText("has not run yet", "<b>report</b>");
    browser.press("Pause");
    browser.awaitText("paused", "Resume");
    browser.press("Resume");
    browser.awaitText("Pause");
    assertFalse(join(mesh.schedules().status("yearly")).orElseThrow().paused());
    browser.press("Run now");
    browser.awaitText("completed", ":manual");
    browser.takeScreenshots("schedule");
    look("schedules", "schedules", "0 3 1 1 *", "completed");
  }

  private void showsAndCancelsAGroup() throws IOException {
    join(mesh.tasks().submit(Task.of("echo").group("import-1")));
    join(mesh.tasks().submit(Task.of("echo").group("import-2")));
    join(mesh.tasks().enqueue(Task.of("unattended").group("import-2")));
    look("task-groups?prefix=import-", "groups", "1 of 1 ended", "1 of 2 ended");
    browser.open(page + "task-groups?prefix=import-1");
    browser.awaitText("1 of 1 ended");
    browser.press("open only");
    browser.awaitText("No group matches");
    browser.open(page + "task-groups?prefix=import-&open=true");
    browser.awaitText("1 of 2 ended");
    browser.press("import-2");
    browser.awaitText("Cancel the open tasks");
    browser.takeScreenshots("group");
    browser.press("Cancel the open tasks");
    browser.confirm();
    browser.awaitText("2 of 2 ended", "cancelled");
  }

  private void findsEntriesOfTheMemory() throws IOException {
    String namespace = "stock/ä &?";
    Transaction entries = Transaction.empty().put("a <i>", "<b>bold</b>".getBytes(UTF_8));
    entries =
        entries.put("bytes", new byte[] {-1}).put("essay", "word ".repeat(99).getBytes(UTF_8));
    for (int i = 10; i < 60; i++) {
      entries = entries.put("item " + i, new byte[] {'1'});
    }
    join(mesh.memory(namespace).commit(entries));
    look("memory", "memory", namespace);
    browser.press(namespace);
    browser.awaitText("a <i>", "<b>bold</b>", "in Base64", "Next page", "MiB");
    browser.takeScreenshots("namespace");
    browser.press("Next page");
    browser.awaitText("item 59", "First page");
    browser.enter("prefix", "a <");
    browser.awaitText("<b>bold</b>");
  }

  private void showsWhatAnAgentHolds() throws IOException {
    join(mesh.tasks().enqueue(Task.of("review").id("review:7")));
    callTool("task_claim", "{'kinds':['review'],'wait':'40s'}");
    callTool("reserve_paths", "{'paths':['src/<api>/**']}");
    look("agents", "agents", "Swarm editors", "carla", "review:7", "src/<api>/** exclusive");
    look("?prefix=review", "overview-agent", "carla agent runs 1");
    assertFalse(client.get("/v1/agents").body().toString().contains("session"));
    callTool("swarm_end", "{'swarmId':'editors'}");
    join(mesh.tasks().cancel("review:7"));
  }

  private void callTool(String name, String arguments) {
    String call =
        "{'jsonrpc':'2.0','id':1,'method':'tools/call','params':{'name':'%s','arguments':%s}}";
    JsonNode answer =
        client
            .post(
                "/mcp?agent=carla&swarm=editors",
                call.formatted(name, arguments).replace('\'', '"'))
            .body();
    assertFalse(answer.at("/result/isError").asBoolean(true), answer.toString());
  }
}
