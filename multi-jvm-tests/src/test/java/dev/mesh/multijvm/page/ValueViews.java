package dev.mesh.multijvm.page;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.Mesh;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.task.Task;
import dev.mesh.task.steps.Vote;
import dev.mesh.workflow.Kind;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/** Checks that values are formatted with all their digits, and that no character hides. */
final class ValueViews extends Views {
  private static final Kind<Void, String> PAY = Kind.of("pay", Void.class, String.class);

  /** Reads as "account 1000" if the override of the direction takes effect. */
  private static final String ACCOUNT = "account " + Character.toString(0x202e) + "0001";

  private static final String SHOWN = "account ⟨U+202E⟩0001";

  /** JavaScript sorts such keys by their numbers. */
  private static final String RANKS = "{\"10\":1.50,\"b\":[{\"3\":0,\"1\":0}],\"2\":2}";

  ValueViews(Browser browser, Mesh mesh, String url) {
    super(browser, mesh, url);
  }

  @Override
  void check() throws IOException {
    formatsJson();
    showsControlCharacters();
  }

  private void formatsJson() throws IOException {
    String payload =
        """
        {"id":12345678901234567890123,"price":0.10000000000000000001,"fee":1.50,"2":1e400,"1":[],
        "buyer":{"name":"Zo\\u00eb \\"Z\\" [,]","tags":["new",null]},"parts":%s}\
        """
            .formatted(IntStream.range(1000, 1150).boxed().toList());
    join(mesh.tasks().enqueue(Task.of("invoice").id("invoice").payload(payload)));
    look(
        "tasks/invoice",
        "values",
        "\"id\": 12345678901234567890123,\n\"price\": 0.10000000000000000001,\n\"fee\": 1.50,\n",
        "\"2\": 1e400,\n\"1\": [],\n",
        "\"buyer\": {\"name\": \"Zoë \\\"Z\\\" [,]\", \"tags\": [\"new\", null]},");
    assertFalse(browser.text().contains("1099,"));
    browser.press("\"parts\": [ 150 items ]");
    browser.awaitText("1099,");
    browser.press("50 more");
    join(mesh.tasks().signal("invoice", "nudge", new byte[0]));
    browser.awaitText("signal nudge", "1149\n"); // the folds stay open when the task changes
    join(mesh.tasks().cancel("invoice"));
  }

  private void showsControlCharacters() throws IOException {
    mesh.workflows()
        .handle(
            PAY,
            (none, steps) -> {
              steps.step("fee", BigDecimal.class, () -> new BigDecimal("2.50"));
              steps.step("ranks", () -> RANKS.getBytes(UTF_8));
              steps.step(
                  "read",
                  String.class,
                  () -> {
                    steps.emit("no\ryes " + ACCOUNT);
                    return ACCOUNT;
                  });
              steps.publish(List.of(ACCOUNT));
              Vote vote = Vote.of("Pay " + ACCOUNT, 1, List.of("ada"), Duration.ofHours(1));
              return steps.vote("approval", vote).toString();
            });
    join(mesh.tasks().enqueue(Task.of("pay").id("pay")));
    look(
        "tasks/pay",
        "control-characters",
        "Pay " + SHOWN,
        "no⟨U+000D⟩yes " + SHOWN,
        "step read \"" + SHOWN,
        "step fee 2.50\n",
        "step ranks " + RANKS,
        "vote pay:approval");
    assertFalse(browser.evaluate("return document.body.innerHTML").contains(ACCOUNT));
    browser.press("Approve");
    assertTrue(browser.dismiss().contains(SHOWN));
    for (String view : List.of("decisions", "tasks/pay?view=history", "tasks?withState=true")) {
      browser.open(page + view);
      browser.awaitText(SHOWN);
      assertFalse(browser.text().contains(ACCOUNT), view);
    }
    join(mesh.tasks().cancel("pay"));
  }
}
