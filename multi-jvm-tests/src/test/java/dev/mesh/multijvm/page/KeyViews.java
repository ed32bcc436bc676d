package dev.mesh.multijvm.page;

import dev.mesh.Mesh;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.task.Task;
import dev.mesh.workflow.Kind;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/** Drives the views of keys, the facts of keyed tasks, and the tenants. */
final class KeyViews extends Views {
  private static final Kind<String, String> FILL = Kind.of("fill-cart", String.class, String.class);

  KeyViews(Browser browser, Mesh mesh, String url) {
    super(browser, mesh, url);
  }

  @Override
  void check() throws IOException {
    blockCart();
    look("", "tenants", "Largest tenants", "acme", "key 'cart' is blocked");
    browser.press("Show the key");
    browser.awaitText("The head has failed", "<b>socks</b>", "cart~new");
    browser.takeScreenshots("key");
    look("keys", "keys", "Blocked keys", "cart~first");
    look("tasks/cart~new", "keyed-task", "cart (debounce)", "acme", "Replaces", "cart~old");

    browser.press("cart");
    browser.awaitText("The head has failed");
    browser.press("Skip");
    browser.confirm();
    browser.awaitText("idle", "No task waits for the key.");
  }

  private void blockCart() {
    mesh.workflows()
        .handle(
            FILL,
            (item, steps) -> {
              steps.setKeyState(item);
              return item;
            });
    mesh.tasks()
        .handle(
            "pay-cart",
            task ->
                task.id().equals("cart~first")
                    ? CompletableFuture.failedStage(new IOException("the bank is closed"))
                    : CompletableFuture.completedStage(new byte[0]));
    mesh.workflows().start(FILL.task("<b>socks</b>").key("cart"));
    Task pay = Task.of("pay-cart").key("cart").tenant("acme").retries(0);
    join(mesh.tasks().enqueue(pay.id("first")));
    join(mesh.tasks().enqueue(pay.id("old").debounce()));
    join(mesh.tasks().enqueue(pay.id("new").debounce()));
  }
}
