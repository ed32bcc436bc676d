package dev.mesh.multijvm.page;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import dev.mesh.cli.client.Ports;
import dev.mesh.cli.node.MeshNode;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestClients;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses the filters of the page's list of tasks. Each test has a kind of its own. */
@Tag("lane2")
class ListFiltersIT {
  private static Browser browser;
  private static MeshNode node;
  private static TestClient client;

  @BeforeAll
  static void start(@TempDir Path folder) {
    Map<String, Object> settings =
        Map.of(
            "mesh.data-dir",
            folder.toString(),
            "mesh.http.port",
            0,
            "pekko.remote.artery.canonical.port",
            Ports.free());
    node = MeshNode.start(MeshNode.configuration(ConfigFactory.parseMap(settings)));
    browser = new Browser();
    client = TestClients.of(node.url());
    await().atMost(TestPeer.TIMEOUT).until(client::health, Optional.of("ok")::equals);
  }

  @AfterAll
  static void stop() {
    Optional.ofNullable(node).ifPresent(MeshNode::abort);
    Optional.ofNullable(browser).ifPresent(Browser::close);
  }

  @AfterEach
  void leaveThePage() {
    List<String> errors = browser.errors();
    browser.open("about:blank");
    assertEquals(List.of(), errors);
  }

  @Test
  void hidesChildrenOnAllPagesAndFromTheButtons() throws IOException {
    submit(
        "trip",
        IntStream.range(100, 160).boxed().flatMap(i -> Stream.of("t" + i, "t" + i + ":hotel")));
    browser.open(node.url() + "/#/tasks?kind=trip");
    browser.awaitText("t159:hotel");
    browser.press("Hide children");
    browser.awaitText("Show children", "t110");
    assertFalse(browser.text().contains(":hotel"));
    browser.press("Next page");
    browser.awaitText("First page", "t109", "t100");
    assertFalse(browser.text().contains(":hotel") || browser.text().contains("Next page"));
    browser.takeScreenshots("list-without-children");
    browser.press("Cancel all open");
    browser.confirm();
    browser.awaitText("Done: 60 of 60.");
    assertEquals("queued", client.task("t100:hotel").body().path("status").asText());
  }

  @Test
  void goesOnAfterAPageThatHasOnlyChildren() {
    submit("fan", Stream.of("fan"));
    submit("fan", IntStream.range(0, 20_600).mapToObj(i -> "fan:" + i));
    browser.open(node.url() + "/#/tasks?kind=fan&withoutChildren=true");
    browser.awaitText("stopped after many hidden children");
    assertFalse(browser.text().contains("No task matches"));
    browser.press("Next page");
    browser.awaitText("First page", "Select all rows");
  }

  @Test
  void keepsTheWholeFilterInTheAddress() {
    submit("mail", Stream.of("mail-1", "mail-1:copy"));
    browser.open(node.url() + "/#/tasks?kind=mail&status=queued");
    browser.awaitText("mail-1:copy");
    browser.press("Hide children");
    browser.awaitText("Show children");
    browser.enter("until", "1h");
    browser.awaitText("No task matches");
    String early = browser.url();
    for (String part : List.of("kind=mail", "status=queued", "until=1h", "withoutChildren=true")) {
      assertTrue(early.contains(part), early);
    }
    browser.open("about:blank");
    browser.open(early.replace("until=", "since="));
    browser.awaitText("mail-1", "Show children");
    assertFalse(browser.text().contains("mail-1:copy"));
  }

  @Test
  void refusesADayThatItsMonthLacks() {
    browser.open(node.url() + "/#/tasks?kind=none");
    browser.awaitText("No task matches");
    for (String day : List.of("2026-02-30", "2026-04-31 12:00", "2026-02-29T12:00Z")) {
      browser.enter("until", day);
      browser.awaitText("\"%s\" is no time".formatted(day));
      browser.run("document.querySelector('[name=until]').value = ''");
    }
    browser.enter("until", "2028-02-29T12:00Z");
    await().until(() -> browser.url().contains("until=2028-02-29T12"));
  }

  private static void submit(String kind, Stream<String> ids) {
    client.submit(ids.map(id -> TestClient.task(id, kind, "")).toList());
  }
}
