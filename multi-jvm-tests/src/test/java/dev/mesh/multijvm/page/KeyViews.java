package dev.mesh.multijvm.page;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.Mesh;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.task.Task;
import dev.mesh.workflow.Kind;
import java.io.IOException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;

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

    look("keys?largestFirst=true", "largest-keys", "Size of the states", "cart");
    browser.press("cart");
    browser.awaitText("Delete the state");
    browser.press("Delete the state");
    browser.confirm();
    browser.awaitText("The key has no state.");
    aBulkCancelStartsNoTaskOfAKey();
  }

  /** The ids and the times of submission tell nothing of the order. */
  private void aBulkCancelStartsNoTaskOfAKey() {
    Queue<String> started = new ConcurrentLinkedQueue<>();
    mesh.tasks()
        .handle(
            "drain",
            task -> {
              started.add(task.id());
              return new CompletableFuture<byte[]>()
                  .completeOnTimeout(new byte[0], task.id().equals("pipe~0") ? 600 : 0, SECONDS);
            });
    Task drain = Task.of("drain").key("pipe");
    join(
        mesh.tasks()
            .enqueueAll(
                IntStream.range(0, 120).mapToObj(i -> drain.id("" + i * 7 % 120)).toList()));
    browser.open(page + "tasks?kind=drain&status=running");
    browser.awaitText("pipe~0");
    browser.run(
        """
        return import('./page/bulk.js').then(({ forFilter }) => document.querySelector('.actions')
          .replaceChildren(...forFilter({ kind: 'drain' }).filter(Boolean)))\
        """);
    browser.press("Cancel all open");
    browser.confirm();
    browser.awaitText("Done: 120 of 120.");
    assertEquals(List.of("pipe~0"), List.copyOf(started));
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
