package dev.mesh.multijvm.page;

import dev.mesh.Mesh;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestClients;
import java.io.IOException;
import java.util.concurrent.CompletionStage;

/**
 * The checks of some views. All subclasses use one mesh, one after the other and in any order, so
 * each has its own kinds and ids.
 */
abstract class Views {
  final Browser browser;
  final Mesh mesh;
  final TestClient client;

  /** The address of the page, up to the name of a view. */
  final String page;

  Views(Browser browser, Mesh mesh, String url) {
    this.browser = browser;
    this.mesh = mesh;
    this.client = TestClients.of(url);
    this.page = url + "/#/";
  }

  abstract void check() throws Exception;

  /** Opens a view, waits for the texts, and takes screenshots with this name. */
  final void look(String path, String name, String... texts) throws IOException {
    browser.open(page + path);
    browser.awaitText(texts);
    browser.takeScreenshots(name);
  }

  static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }
}
