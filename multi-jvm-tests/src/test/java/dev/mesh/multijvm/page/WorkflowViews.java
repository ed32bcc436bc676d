package dev.mesh.multijvm.page;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.Mesh;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.task.Task;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.steps.Vote;
import dev.mesh.testkit.TestPeer;
import dev.mesh.workflow.Kind;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** Follows one workflow: its stream, tags, large values, vote, history and repairs. */
final class WorkflowViews extends Views {
  private static final Kind<Void, String> REFUND = Kind.of("refund", Void.class, String.class);
  private static final String CUSTOMER = "<i>Zoë</i> & Co=1+1";
  private static final String REPORT = "é".repeat(200_000);

  private final BlockingQueue<String> words = new LinkedBlockingQueue<>();

  WorkflowViews(Browser browser, Mesh mesh, String url) {
    super(browser, mesh, url);
  }

  @Override
  void check() throws IOException {
    mesh.workflows()
        .handle(
            REFUND,
            (none, steps) -> {
              steps.step(
                  "look",
                  String.class,
                  () -> {
                    steps.emit("Reading the order.");
                    return REPORT;
                  });
              steps.step(
                  "think",
                  () -> {
                    for (String word = words.take(); !word.isEmpty(); word = words.take()) {
                      steps.emit(word);
                    }
                  });
              steps.publish(Map.of("account", Long.MAX_VALUE));
              Vote vote =
                  Vote.of(
                      "Refund <b>420</b> euros?",
                      2,
                      List.of("ada", "bob", "__proto__"),
                      Duration.ofHours(1));
              return steps.vote("approval", vote).isApproved() ? REPORT : "refused";
            });
    join(mesh.tasks().enqueue(Task.of("refund").id("refund-1").tag("customer", CUSTOMER)));
    join(mesh.tasks().submit(Task.of("echo").id("bystander").tag("customer", "other")));
    resumesTheStream();
    findsByTag();
    dropsASignal();
    withdrawsTheTextOfAStepThatRunsAgain();
    votesAndDownloads();
    copiesAndDeletes();
  }

  private void resumesTheStream() throws IOException {
    browser.open(page + "tasks/refund-1");
    words.add("<b>one</b> ");
    browser.awaitText("Reading the order.", "<b>one</b>");
    browser.run("window.connected = fetch; window.fetch = () => Promise.reject(new Error('cut'))");
    words.add("two ");
    browser.awaitText("The stream is interrupted");
    words.addAll(List.of("three", ""));
    browser.run("window.fetch = connected");
    browser.awaitText(
        "think\n<b>one</b> two three\n", "Refund <b>420</b> euros?", "2 of 3 must approve");
    browser.takeScreenshots("workflow-vote");
  }

  private void findsByTag() throws IOException {
    browser.open(page + "tasks");
    browser.awaitText("bystander");
    browser.enter("tag", "customer=" + CUSTOMER);
    browser.awaitText(CUSTOMER + " ✕");
    browser.press("Show the published states");
    browser.awaitText("refund-1:approval", "{\"account\":9223372036854775807}");
    assertFalse(browser.text().contains("bystander"));
    browser.takeScreenshots("tagged");
  }

  private void dropsASignal() throws IOException {
    client.post("/v1/tasks/refund-1/signals/stray?id=a", "<u>junk</u>");
    look("tasks/refund-1?view=history", "history", "<u>junk</u>", "Download 400,002 bytes");
    preview("Drop…", "Drop signal:stray of refund-1?");
    browser.press("Change nothing");
    assertTrue(hasStraySignal());
    preview("Drop…", "Drop signal:stray of refund-1?");
    browser.enter("reason", "sent by <mistake>");
    browser.awaitText("Timeline", "sent by <mistake>");
    assertFalse(hasStraySignal());
  }

  private boolean hasStraySignal() {
    return client.get("/v1/tasks/refund-1/history").body().toString().contains("junk");
  }

  private void preview(String button, String... texts) {
    browser.awaitText(button);
    browser.press(button);
    browser.awaitText(texts);
  }

  private void withdrawsTheTextOfAStepThatRunsAgain() throws IOException {
    browser.awaitText("two three");
    join(mesh.tasks().repair("refund-1", TaskRepair.rerunFrom("think")));
    words.add("second thoughts");
    browser.awaitText("Reading the order.\nthink\nsecond thoughts");
    assertFalse(browser.text().contains("two three"));
    browser.press("Full history and repairs");
    preview("Run from here…", "again from look?", "A worker runs the task now");
    words.add("");
    await()
        .atMost(TestPeer.TIMEOUT)
        .until(() ->
            client
                .get("/v1/tasks/refund-1/history")
                .body()
                .toString()
                .contains("start:child:approval"));
    browser.press("Confirm");
    browser.awaitText("has changed since the preview");
    assertEquals(List.of(true), browser.errors().stream().map(it -> it.contains("409")).toList());
    browser.press("Change nothing");
    preview("Run from here…", "look\nthink\nchild:approval", "These open children are cancelled");
    browser.takeScreenshots("repair");
    words.addAll(List.of("third time", ""));
    browser.press("Confirm");
    browser.awaitText("third time");
  }

  private void votesAndDownloads() throws IOException {
    vote("Approve", "yes ada");
    vote("Reject", "no bob");
    look("decisions", "decisions-vote", "2 of 3", "no bob", "Show its task");
    vote("Approve", "yes __proto__");
    look("tasks/refund-1", "large-result", "Result\nDownload 400,002 bytes");
    assertEquals(
        '"' + REPORT + '"', browser.download("Download 400,002 bytes", "refund-1-result.bin"));
  }

  private void vote(String button, String outcome) {
    browser.awaitText(button);
    browser.press(button);
    browser.confirm();
    browser.awaitText(outcome);
  }

  private void copiesAndDeletes() {
    browser.press("Full history and repairs");
    preview("Copy from here…", "Copy refund-1 to refund-1:copy");
    words.addAll(List.of("as a copy", ""));
    browser.press("Confirm");
    browser.awaitText("Task refund-1:copy", "as a copy");
    vote("Reject", "no ada");
    vote("Reject", "\"refused\"");
    preview("Delete…", "Delete refund-1:copy?");
    browser.press("Confirm");
    browser.awaitText("Submit a task");
    assertEquals(404, client.get("/v1/tasks/refund-1:copy").status());
    // A last read of the stream may come after the deletion.
    browser.errors().forEach(it -> assertTrue(it.contains("404"), it));
  }
}
