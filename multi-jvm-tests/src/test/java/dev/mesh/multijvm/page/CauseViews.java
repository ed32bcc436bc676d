package dev.mesh.multijvm.page;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.Mesh;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Looks for the causes of failed sagas, and for buttons that the mesh would refuse. */
final class CauseViews extends Views {
  private static final Kind<Boolean, String> ORDER =
      Kind.of("order-book", Boolean.class, String.class).exact().retries(0);
  private static final List<String> STUCK = List.of("shelf-1~a", "shelf-2~a");

  /** Returns the buttons of the element that has a text. */
  private static final String BUTTONS =
      """
      return [...document.querySelectorAll('%s')].filter(it => it.textContent.includes('%s'))
        .flatMap(it => [...it.querySelectorAll('button')]).map(it => it.textContent).join()\
      """;

  CauseViews(Browser browser, Mesh mesh, String url) {
    super(browser, mesh, url);
  }

  @Override
  void check() throws IOException {
    mesh.workflows()
        .handle(
            ORDER,
            (isClosed, steps) -> {
              Step<Void> release = Step.of("release", () -> releaseStock(isClosed));
              steps.step(Step.of("reserve", () -> {}).undo(was -> steps.step(release)));
              return steps.step("charge", String.class, CauseViews::chargeCard);
            });
    List.of("shelf-1", "shelf-2")
        .forEach(key -> mesh.workflows().start(ORDER.task(true).key(key).id("a")));
    showsTheFirstFailureFirst();
    groupsTheAlerts();
    offersNoRetryOfAnUndoneSaga();
    offersOnlyWhatAKeyAllows();
    foldsTheFramesOfOtherLanguages();
    keepsAnAlertOfAnUnknownType();

    // Other views count the failed tasks.
    browser.open("about:blank");
    STUCK.forEach(it -> join(mesh.tasks().repair(it, TaskRepair.terminate())));
    List.of("undone", "till~a").forEach(it -> join(mesh.tasks().repair(it, TaskRepair.delete())));
  }

  private static String chargeCard() {
    throw new PermanentFailure("the card is declined");
  }

  private static void releaseStock(boolean isClosed) throws IOException {
    if (isClosed) {
      throw new IOException("the depot is closed");
    }
  }

  private void showsTheFirstFailureFirst() throws IOException {
    look("tasks/shelf-1~a", "stuck-saga", "Why it is stuck", "Timeline");
    assertInOrder(
        "First failure",
        "the card is declined",
        "CauseViews.chargeCard(",
        "frames of the library",
        "Why it is stuck",
        "the depot is closed",
        "CauseViews.releaseStock(",
        "Timeline");
    assertFalse(browser.text().contains("dev.mesh.task.replay"), browser::text);
    browser.run("document.querySelector('.frames summary').click()");
    browser.awaitText("dev.mesh.task.replay");
  }

  private void groupsTheAlerts() throws IOException {
    String rest = "3 more alerts about these tasks: blocked keys, new failures";
    look("", "grouped-alerts", "Failed tasks of kind order-book", rest);
    assertInOrder("task 'shelf-1~a' is stuck", "First failure: the card is declined", rest);
    assertFalse(browser.text().contains("key 'shelf-1' is blocked"));
    browser.press(rest);
    browser.awaitText("key 'shelf-1' is blocked", "2 tasks of kind 'order-book' failed");
  }

  private void offersNoRetryOfAnUndoneSaga() {
    mesh.workflows().start(ORDER.task(false).id("undone"));
    browser.awaitText("The mesh refuses a retry: task 'undone' has undone its work");
    assertButtons("", ".failure", "the card is declined");
    assertButtons("Run again", ".failure", "the depot is closed");

    browser.open(page + "tasks/undone");
    assertButtons("Delete…", ".task", "The mesh refuses a retry");
    assertFalse(browser.text().contains("First failure"));
    browser.open(page + "tasks/undone?view=history");
    assertButtons("Run from here…", ".history tr", "release");
  }

  private void offersOnlyWhatAKeyAllows() {
    browser.open(page + "keys/shelf-1");
    assertButtons("Run again", ".task", "cannot be skipped");

    mesh.tasks()
        .handle("count-till", task -> CompletableFuture.failedStage(new IOException("jammed")));
    join(mesh.tasks().enqueue(Task.of("count-till").key("till").id("a").retries(0)));
    browser.open(page + "tasks/till~a");
    assertButtons("Run again", ".task", "failed");
    join(mesh.tasks().skip("till~a"));
    browser.open(page + "tasks/till~a?view=history");
    assertButtons("Read again", ".history", "note:stack");
    browser.open(page + "tasks/till~a");
    assertButtons("Delete…", ".task", "failed");
  }

  private void foldsTheFramesOfOtherLanguages() {
    assertEquals(
        """
        Traceback (most recent call last):
        2 frames of the library
          File "/srv/mesh/shop.py", line 4, in charge
            raise Declined()
        shop.Declined: no\
        """,
        shownFrames(
            """
            Traceback (most recent call last):
              File "/usr/lib/python3.12/asyncio/events.py", line 88, in _run
              File "/venv/site-packages/mesh/_replay/flow/_tries.py", line 222, in call
                return self._call_in_context()
                       ^^^^^^^^^^^^^^^^^^^^^^^
              File "/srv/mesh/shop.py", line 4, in charge
                raise Declined()
            shop.Declined: no\
            """));
    assertEquals(
        """
        Error: no
            at JSON.parse (<anonymous>)
            at charge (file:///srv/shop.mjs:3:57)
        2 frames of the library\
        """,
        shownFrames(
            """
            Error: no
                at JSON.parse (<anonymous>)
                at charge (file:///srv/shop.mjs:3:57)
                at call (file:///srv/node_modules/mesh-coordinator/dist/src/replay/flow/tries.js:139:28)
                at AsyncLocalStorage.run (node:async_hooks:346:14)\
            """));
  }

  private String shownFrames(String stack) {
    return shown("stacks", "frames(`%s`)".formatted(stack));
  }

  private void keepsAnAlertOfAnUnknownType() {
    String alerts =
        """
        alerts({ alerts: [
          { type: 'failures', subject: 'pay', what: 'failed', remedy: 'retry' },
          { type: 'eclipse', subject: 'pay', what: 'dark', remedy: 'wait' }] })\
        """;
    assertTrue(
        shown("alerts", alerts).matches("(?s).*failed.*dark\\s+What to do: wait"), browser::text);
  }

  /** Draws what a function of the page returns, and returns its visible text. */
  private String shown(String file, String call) {
    return browser.evaluate(
        """
        return import('./page/%s.js').then(it => it.%s).then(it => {
          document.querySelector('main').replaceChildren(it);
          return it.innerText.trim();
        })\
        """
            .formatted(file, call));
  }

  private void assertInOrder(String... parts) {
    String text = browser.text();
    int at = 0;
    for (String part : parts) {
      at = text.indexOf(part, at);
      assertTrue(at >= 0, () -> "'%s' is missing or too early in:%n%s".formatted(part, text));
    }
  }

  private void assertButtons(String labels, String selector, String text) {
    browser.awaitText(text);
    await()
        .pollInSameThread()
        .untilAsserted(
            () -> assertEquals(labels, browser.evaluate(BUTTONS.formatted(selector, text))));
  }
}
