package dev.mesh.multijvm.page;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.Mesh;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.Tasks;
import dev.mesh.testkit.TestPeer;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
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
    followsAWorkflowAndSendsItsSignal();
    deliversAnUnreadSignalAgain();
    showsTheOutputOfAFailedCommand();
    listsAttemptsAcrossARetryByHand();
    findsWaitingSuccessorsBehindManyTasks();
    changesOnlyTheChosenTasks();
    stopsABulkChangeAtItsCap();
  }

  private void submitsATaskAndShowsItsResultAsText() {
    browser.open(page + "tasks");
    browser.awaitText("Submit a task");
    browser.enter("payload", "<b>hello</b>");
    browser.awaitText("completed", "Result", "<b>hello</b>");
  }

  private void explainsARunningTask(Mesh worker) throws IOException {
    join(mesh.tasks().enqueue(Task.of("order").id("order:1").retries(1)));
    browser.open(page + "tasks/order:1");
    browser.awaitText("Why it waits", "has a handler for kind 'order'");
    worker.tasks().handle("order", TaskViews::chargeAndHang);
    look(
        "tasks/order:1",
        "running",
        "step charge",
        "2 at peer " + worker.self(),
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

  private void followsAWorkflowAndSendsItsSignal() throws IOException {
    mesh.tasks().handle("trip", TaskViews::bookTrip);
    join(mesh.tasks().enqueue(Task.of("echo").id("visa")));
    join(mesh.tasks().enqueue(Task.of("trip").id("trip").payload("to <i>Oslo</i>").after("visa")));
    join(mesh.tasks().enqueue(Task.of("echo").id("postcard").after("trip")));
    look(
        "tasks/trip",
        "workflow",
        "waits for the signal 'approval'",
        "to <i>Oslo</i>",
        "child trip:hotel",
        "visa",
        "postcard");
    browser.enter("value", "<b>yes</b>");
    browser.awaitText(
        "Result\n", "signal approval", "<b>yes</b>", "Attempt\n1 at", "attempt 1 ✓ completed");
    assertEquals("<b>yes</b>", join(mesh.tasks().get("trip")).result().orElseThrow().asUtf8());
  }

  private static CompletionStage<byte[]> bookTrip(TaskContext task) throws Exception {
    task.all(List.of(task.start("hotel", Task.of("echo").payload("room 12"))));
    return CompletableFuture.completedStage(task.signal("approval"));
  }

  private void deliversAnUnreadSignalAgain() throws IOException {
    Kind<Void, String> survey = Kind.of("survey", Void.class, String.class).exact();
    Signal<String> words = Signal.of("stars", String.class);
    mesh.workflows()
        .handle(survey, (none, steps) -> "" + steps.signal(Signal.of("stars", Integer.class)));
    mesh.workflows().signalOrStart(survey.task(null).id("survey"), words, "five");
    look("tasks/survey", "unread", "Unread signals", "set aside: ", "sets signal stars aside");
    mesh.workflows().handle(survey, (none, steps) -> steps.signal(words) + " stars");
    browser.press("Deliver again…");
    browser.awaitText("Deliver signal:stars of survey again?");
    browser.press("Confirm");
    browser.awaitText("five stars");
  }

  private void showsTheOutputOfAFailedCommand() throws IOException {
    String error =
        """
        'make' ended with exit code 2
        {"stdout":"10%\\r\\u001b[32m<b>built</b>\\u001b[0m 3 files","stderr":"\\u001b[1;31mno\\u001b[m rule"}\
        """;
    mesh.tasks().handle("make", task -> CompletableFuture.failedStage(new PermanentFailure(error)));
    join(mesh.tasks().enqueue(Task.of("make").id("make").payload("all")));
    look(
        "tasks/make",
        "failed-command",
        "Standard output",
        "\n<b>built</b> 3 files",
        "no rule",
        "a retry cannot help");
    join(mesh.tasks().pause("make"));
    browser.press("Run again");
    browser.awaitText("Why it waits");
    join(mesh.tasks().cancel("make"));
    join(mesh.tasks().resume("make"));
  }

  private void listsAttemptsAcrossARetryByHand() throws IOException {
    mesh.tasks()
        .handle(
            "ping",
            task -> CompletableFuture.failedStage(new IOException("no answer " + task.attempt())));
    Duration pause = Duration.ofMillis(1);
    join(mesh.tasks().enqueue(Task.of("ping").id("ping").retries(16).backoff(pause, pause)));
    browser.open(page + "tasks/ping");
    browser.awaitText("attempt 17 ✕ failed");
    browser.press("Run again");
    look(
        "tasks/ping",
        "attempts",
        "loop of attempts",
        "no answer 5\n",
        "3 attempts are no longer listed",
        "no answer 17\n",
        "run again by hand",
        "attempt 34 ✕ failed");
  }

  private void findsWaitingSuccessorsBehindManyTasks() throws IOException {
    join(mesh.tasks().enqueue(Task.of("dig").id("cellar")));
    join(
        mesh.tasks()
            .enqueueAll(
                IntStream.range(0, 200)
                    .mapToObj(i -> Task.of("dig").id("hole-" + i).group("site"))
                    .toList()));
    join(mesh.tasks().enqueue(Task.of("echo").id("walls").after("cellar")));
    join(mesh.tasks().enqueue(Task.of("echo").id("roof").after("walls")));
    look("tasks/cellar", "successors", "walls", "roof", "only among the next 200 tasks");
    assertEquals(
        List.of("walls"), join(mesh.tasks().describe("cellar", Duration.ZERO)).awaitedBy());
    List.of("roof", "walls", "cellar").forEach(id -> join(mesh.tasks().cancel(id)));
    join(mesh.tasks().cancelGroup("site"));
  }

  private void stopsABulkChangeAtItsCap() {
    join(
        mesh.tasks()
            .enqueueAll(
                IntStream.range(0, 3).mapToObj(i -> Task.of("sweep").id("yard-" + i)).toList()));
    browser.open(page + "tasks?idPrefix=yard-");
    browser.awaitText("In the order of ids", "yard-2");
    browser.run(
        """
        return import('./page/bulk.js').then(({ forFilter }) => document.querySelector('.actions')
          .replaceChildren(...forFilter({ idPrefix: 'yard-', status: 'queued' }, 2).filter(Boolean)))\
        """);
    browser.press("Cancel all queued");
    browser.confirm();
    browser.awaitText("Done: 2 of 2. More tasks match");
    TaskSearch left = TaskSearch.all().kind("sweep").status(TaskStatus.QUEUED);
    assertEquals(1, join(mesh.tasks().search(left)).tasks().size());
    browser.press("Cancel all queued");
    browser.confirm();
    browser.awaitText("Done: 1 of 1.");
  }

  private void changesOnlyTheChosenTasks() throws IOException {
    Tasks tasks = mesh.tasks();
    tasks.handle(
        "flaky", task -> CompletableFuture.failedStage(new IOException("the server is down")));
    join(
        tasks.enqueueAll(
            IntStream.range(0, 63)
                .mapToObj(i -> Task.of("flaky").id("report-" + i).group(i < 60 ? "night" : "day"))
                .toList()));
    join(tasks.awaitGroup("night", TestPeer.TIMEOUT));
    join(tasks.awaitGroup("day", TestPeer.TIMEOUT));
    join(tasks.pause("flaky"));
    look("tasks?status=failed&kind=flaky", "tasks", "the server is down", "failed 63", "awarded 0");
    browser.press("Next page");
    browser.awaitText("First page", "the server is down");
    browser.enter("group", "night");
    browser.awaitText("Next page");
    browser.press("Run all failed again");
    browser.confirm();
    browser.awaitText("Done: 60 of 60", "No task matches");
    browser.open(page + "tasks?status=queued&group=night&since=1h");
    browser.awaitText("Cancel all queued", "report-");
    browser.press("Cancel all queued");
    browser.confirm();
    browser.awaitText("Done: 60 of 60", "No task matches");
    changesOnlyTheSelectedRows();
    join(tasks.resume("flaky"));
  }

  private void changesOnlyTheSelectedRows() {
    browser.open(page + "tasks?kind=flaky&since=1h");
    browser.awaitText("Next page");
    browser.enter("idPrefix", "report-6");
    browser.awaitText("Newest first", "report-62", "report-6\n");
    browser.open(page + "tasks?group=day");
    browser.awaitText("failed 3", "report-62");
    browser.enter("Select report-61", " ");
    browser.press("Run selected again");
    browser.confirm();
    browser.awaitText("Done: 1 of 1", "is paused");
    browser.enter("Select all rows", " ");
    browser.awaitText("3 selected");
    browser.press("Cancel selected");
    browser.confirm();
    join(mesh.tasks().awaitGroup("day", TestPeer.TIMEOUT));
    assertEquals(TaskStatus.FAILED, join(mesh.tasks().get("report-60")).status());
    assertEquals(TaskStatus.CANCELLED, join(mesh.tasks().get("report-61")).status());
  }
}
