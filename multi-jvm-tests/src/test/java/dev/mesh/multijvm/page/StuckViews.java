package dev.mesh.multijvm.page;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mesh.Mesh;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import java.io.IOException;
import java.util.List;

/** Takes each way out that the view of a stuck task offers. */
final class StuckViews extends Views {
  private static final Kind<Void, String> RENT =
      Kind.of("rent-bike", Void.class, String.class).exact().retries(0);
  private static final String UNDONE = "The mesh refuses a retry";

  private volatile boolean isJammed = true;

  StuckViews(Browser browser, Mesh mesh, String url) {
    super(browser, mesh, url);
  }

  @Override
  void check() {
    mesh.workflows()
        .handle(
            RENT,
            (none, steps) -> {
              steps.step(
                  Step.of("unlock", () -> {})
                      .undo(was ->
                          steps.step(
                              "lock",
                              () -> {
                                if (isJammed) {
                                  throw new IOException("the lock is jammed");
                                }
                              })));
              throw new PermanentFailure("the tyre is flat");
            });

    openStuck("bike-1");
    assertLacks("Cancel and clean up");
    assertLacks("a retry cannot help");
    browser.press("Terminate…");
    confirm("Terminated, and not undone");

    openStuck("bike-2");
    browser.enter("result", "null");
    browser.enter("entry", "lock");
    confirm(UNDONE);

    openStuck("bike-3");
    isJammed = false;
    browser.press("Run again");
    browser.awaitText(UNDONE);
    assertFalse(browser.text().lines().anyMatch("Run again"::equals));

    // Other views count the failed tasks.
    browser.open("about:blank");
    List.of("bike-2", "bike-3")
        .forEach(it -> mesh.workflows().task(RENT, it).repair(TaskRepair.delete()));
  }

  private void openStuck(String id) {
    mesh.workflows().start(RENT.task(null).id(id));
    browser.open(page + "tasks/" + id);
    browser.awaitText(id, "neither finished nor undone", "Terminate…");
  }

  private void assertLacks(String words) {
    assertFalse(browser.text().contains(words), words);
  }

  private void confirm(String outcome) {
    browser.awaitText("Change nothing");
    browser.press("Confirm");
    browser.awaitText(outcome);
    await().pollInSameThread().until(() -> !browser.text().contains("Change nothing"));
  }
}
