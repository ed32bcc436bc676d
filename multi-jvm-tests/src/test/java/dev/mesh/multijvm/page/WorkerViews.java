package dev.mesh.multijvm.page;

import static org.awaitility.Awaitility.await;

import dev.mesh.Mesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.task.Task;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Workflows;
import java.io.IOException;

/** Drives the view of the workers. */
final class WorkerViews extends Views {
  private final String url;

  WorkerViews(Browser browser, Mesh mesh, String url) {
    super(browser, mesh, url);
    this.url = url;
  }

  @Override
  void check() throws IOException {
    try (Workflows program = RemoteWorkflows.at(url)) {
      program.handle(
          Kind.of("engrave", Void.class, Void.class),
          (none, steps) -> {
            throw new IllegalStateException("<b>no laser</b>");
          });
      join(mesh.tasks().enqueue(Task.of("engrave").group("engrave").retries(100)));
      browser.open(page + "workers");
      browser.awaitText("Failures and rests", "<b>no laser</b>");
      toggleDrain();
      browser.awaitText("Undo");
      join(mesh.tasks().enqueue(Task.of("engrave").group("engrave")));
      browser.awaitText("every worker that can run it is drained");
      browser.takeScreenshots("workers");
      join(mesh.tasks().cancelGroup("engrave"));
      toggleDrain();
      await().until(() -> !browser.text().contains("Undo"));
    }
  }

  private void toggleDrain() {
    browser.run("document.querySelector('tr:has(a[href$=engrave]) button').focus()");
    browser.press(browser.text().contains("Undo") ? "Undo" : "Drain");
    browser.confirm();
  }
}
