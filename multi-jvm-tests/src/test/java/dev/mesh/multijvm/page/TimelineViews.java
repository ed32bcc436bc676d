package dev.mesh.multijvm.page;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.Mesh;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.task.Task;
import dev.mesh.task.steps.Step;
import dev.mesh.testkit.TestPeer;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Checks the words for a run, its replies, and the timeline of a long loop. */
final class TimelineViews extends Views {
  private static final Kind<Void, String> SHIP = Kind.of("ship", Void.class, String.class);
  private static final Request<String, String> QUOTE =
      Request.of("quote", String.class, String.class);
  private static final int STEPS = 10_000;
  private static final int STEPS_AT_ONCE = 1000;

  /** Leaves room for a busy machine. The test prints the real time. */
  private static final long MAX_OPEN_MILLIS = 5000;

  /** Measures from the change of the address to the first frame with the timeline. */
  private static final String TIME_TO_OPEN =
      """
      const began = performance.now();
      location.hash = '#/tasks/crawl';
      return new Promise(resolve => (function look() {
        if (document.querySelector('.track.group')) setTimeout(() => resolve(Math.round(performance.now() - began)));
        else requestAnimationFrame(look);
      })())\
      """;

  private final CountDownLatch packed = new CountDownLatch(1);
  private final AtomicInteger charges = new AtomicInteger();

  TimelineViews(Browser browser, Mesh mesh, String url) {
    super(browser, mesh, url);
  }

  @Override
  void check() throws IOException {
    followsARun();
    tellsTheWholeDuration();
    foldsALongLoopOfAnOutsideWorker();
  }

  private void followsARun() throws IOException {
    mesh.workflows()
        .handle(
            SHIP,
            (none, steps) -> {
              steps.step(Step.of("charge", Object.class, this::charge));
              steps.step("pack", () -> packed.await());
              steps.sleep(Duration.ofSeconds(1));
              Request.Taken<String, String> asked = steps.request(QUOTE);
              asked.reply("12 euros to " + asked.value());
              steps.step(Step.of("label", String.class, () -> "printed").atMostOnce());
              steps.signal("pickup", Duration.ofHours(1));
              return "shipped";
            });
    join(mesh.tasks().enqueue(Task.of("ship").id("ship")));
    browser.open(page + "tasks/ship");
    browser.awaitText("step pack", "wait before try 2 of charge", "the bank is busy", " so far");
    packed.countDown();
    browser.awaitText("○ waiting", "waits for the signal 'quote'", "wait for signal quote");
    join(mesh.tasks().queueSignal("ship", "quote", "q1", "\"Oslo\"".getBytes(UTF_8)));
    look("tasks/ship", "waiting", "reply to quote \"12 euros to Oslo\"", "wait for signal pickup");
    assertEquals(1, browser.text().lines().filter(it -> it.contains("step label")).count());
    assertFalse(browser.text().contains("step label ✕"));
    browser.open(page + "tasks?kind=ship");
    browser.awaitText("○ waiting");
  }

  private Object charge() throws IOException {
    if (charges.incrementAndGet() == 1) {
      throw new IOException("the bank is busy");
    }
    return Map.of("receipt", 7);
  }

  private void tellsTheWholeDuration() throws IOException {
    join(mesh.tasks().signal("ship", "pickup", new byte[0]));
    join(mesh.tasks().await("ship", TestPeer.TIMEOUT));
    look("tasks/ship", "run", "Last run", "1 at peer " + mesh.self(), "12 euros to Oslo");
    String text = browser.text();
    assertTrue(text.matches("(?s).*Duration\n[\\d.]+ (s|min).*"), text);
    assertFalse(text.contains("no end"), text);
  }

  private void foldsALongLoopOfAnOutsideWorker() throws IOException {
    join(mesh.tasks().enqueue(Task.of("crawl").id("crawl")));
    String claim =
        "{\"worker\":\"spider\",\"kinds\":[\"crawl\"],\"wait\":\"30s\",\"lease\":\"5m\"}";
    long token = client.post("/v1/work", claim).body().at("/0/token").asLong();
    for (int from = 0; from < STEPS; from += STEPS_AT_ONCE) {
      String steps =
          IntStream.range(from, from + STEPS_AT_ONCE)
              .mapToObj(TimelineViews::entry)
              .collect(joining(","));
      String body = "{\"token\":%d,\"steps\":[%s]}".formatted(token, steps);
      assertEquals(200, client.post("/v1/tasks/crawl/steps", body).status());
    }
    List<Long> millis = Stream.generate(this::millisToOpen).limit(3).toList();
    System.out.printf("The timeline of %d steps has opened in %s ms.%n", STEPS, millis);
    assertTrue(Collections.min(millis) < MAX_OPEN_MILLIS, millis + " ms");
    browser.awaitText(
        "loop of fetch-#, store-# 10,000 steps ✕ 1 failed", "no such page", "at worker spider");
    assertTrue(Integer.parseInt(browser.evaluate("return document.body.scrollHeight")) < 1500);
    unfold("loop of");
    unfold("step fetch-3500 …");
    unfold("step fetch-3500 … step store-3524");
    unfold("step store-3501");
    browser.awaitText("{\"page\": 7003}", "(derived)");
    browser.takeScreenshots("loop");
    join(mesh.tasks().cancel("crawl"));
    browser.awaitText("cancelled", "{\"page\": 7003}");
  }

  private long millisToOpen() {
    browser.open(page + "tasks?kind=crawl");
    browser.awaitText("Submit a task");
    return Long.parseLong(browser.evaluate(TIME_TO_OPEN));
  }

  private static String entry(int index) {
    String name = (index % 2 == 0 ? "fetch-" : "store-") + index / 2;
    return index == 7004
        ? "{\"name\":\"failed:%s\",\"value\":{\"message\":\"no such page\"}}".formatted(name)
        : "{\"name\":\"%s\",\"value\":{\"page\":%d}}".formatted(name, index);
  }

  private void unfold(String label) {
    browser.awaitText(label);
    browser.run(
        "[...document.querySelectorAll('.label')].findLast(it => it.textContent.startsWith('%s')).click()"
            .formatted(label));
  }
}
