package dev.mesh.multijvm.page;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.Mesh;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.Tasks;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;

/** Drives the list of tasks and the page of one task. */
final class TaskViews extends Views {
  TaskViews(Browser browser, Mesh mesh, String url) {
    super(browser, mesh, url);
  }

  @Override
  void check() throws IOException {
    submitsATaskAndShowsItsResultAsText();
    explainsARunningTask(mesh);
    changesOnlyTheTasksOfAFilter();
  }

  private void submitsATaskAndShowsItsResultAsText() {
    browser.open(page + "tasks");
    browser.awaitText("Submit a task");
    browser.enter("payload", "<b>hello</b>");
    browser.awaitText("completed", "Result", "<b>hello</b>");
  }

  private void explainsARunningTask(Mesh worker) throws IOException {
    join(mesh.tasks().enqueue(Task.of("order").id("order:1").retries(1)));
    look("tasks/order:1", "waiting", "Why it waits", "has a handler for kind 'order'");
    worker.tasks().handle("order", TaskViews::chargeAndHang);
    look(
        "tasks/order:1",
        "running",
        "step charge at " + worker.self(),
        "paid 42",
        "the warehouse is closed",
        "packed 3 boxes",
        "TaskViews.chargeAndHang");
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
}
