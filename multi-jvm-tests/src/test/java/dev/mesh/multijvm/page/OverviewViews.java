package dev.mesh.multijvm.page;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.Mesh;
import dev.mesh.client.Release;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.testkit.TestClient;
import java.io.IOException;

/** Drives the overview. */
final class OverviewViews extends Views {
  private static final String KIND = "overview-paint";

  OverviewViews(Browser browser, Mesh mesh, String url) {
    super(browser, mesh, url);
  }

  @Override
  void check() throws IOException {
    client.submit(TestClient.task("overview-1", KIND, ""));
    look("?prefix=" + KIND, "overview", "Peers up", KIND, "nobody", "no runs");
    browser.awaitText(Release.describe());
    pauseAndResume();
    workFromOutside();

    browser.enter("prefix", "-not");
    browser.awaitText("No kind begins with");
    pauseAKindWithoutTasks();
  }

  private void pauseAndResume() {
    browser.press("Pause");
    browser.awaitText("Resume");
    assertTrue(join(mesh.tasks().paused()).contains(KIND));
    browser.press("Resume");
    browser.awaitText("Pause");
    assertFalse(join(mesh.tasks().paused()).contains(KIND));
  }

  private void workFromOutside() {
    String claim =
        "{\"worker\":\"painter\",\"kinds\":[\"%s\"],\"wait\":\"20s\",\"lease\":\"5m\"}"
            .formatted(KIND);
    long token = client.post("/v1/work", claim).body().at("/0/token").asLong();
    browser.awaitText("painter outside runs 1");

    String result = "{\"token\":%d,\"result\":\"red\"}".formatted(token);
    assertEquals(200, client.post("/v1/tasks/overview-1/result", result).status());
    browser.awaitText("s max ");
  }

  private void pauseAKindWithoutTasks() {
    join(mesh.tasks().pause("overview-later"));
    browser.awaitText("Other paused kinds", "overview-later");
    join(mesh.tasks().resume("overview-later"));
  }
}
