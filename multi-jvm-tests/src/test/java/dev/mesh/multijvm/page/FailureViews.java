package dev.mesh.multijvm.page;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.Mesh;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Drives the alerts of the overview, and the failures that are grouped by their errors. */
final class FailureViews extends Views {
  /** More than any other group of failures has, so that these come first. */
  private static final int INVOICES = 70;

  private volatile boolean isMended;

  FailureViews(Browser browser, Mesh mesh, String url) {
    super(browser, mesh, url);
  }

  @Override
  void check() throws IOException {
    failInvoices();
    look(
        "",
        "failures",
        INVOICES + " tasks of kind 'invoice' failed",
        "to see an input: mesh task ",
        "The handler says that a retry cannot help.",
        "Failures by error",
        "Run again",
        "<b>no template</b> at /srv/");

    isMended = true;
    browser.press("Run again");
    browser.awaitText("Started again: " + INVOICES + " tasks");
    assertEquals(INVOICES, join(mesh.tasks().awaitGroup("invoices", TestPeer.TIMEOUT)).completed());
  }

  private void failInvoices() {
    mesh.tasks()
        .handle(
            "invoice",
            task ->
                isMended
                    ? CompletableFuture.completedStage(new byte[0])
                    : CompletableFuture.failedStage(
                        new PermanentFailure("<b>no template</b> at /srv/" + task.id())));
    join(
        mesh.tasks()
            .enqueueAll(
                IntStream.range(0, INVOICES)
                    .mapToObj(i -> Task.of("invoice").group("invoices"))
                    .toList()));
    join(mesh.tasks().awaitGroup("invoices", TestPeer.TIMEOUT));
  }
}
