package dev.mesh.multijvm.page;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.Mesh;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.testkit.TestPeer;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Checks the timelines of runs whose histories lack a start, an end or a try. */
final class UnevenRunViews extends Views {
  private static final Duration PAUSE = Duration.ofMillis(20);

  /** Reads the length in the row whose label begins with a text. */
  private static final String LENGTH =
      """
      return [...document.querySelectorAll('summary .line')]
        .find(it => it.querySelector('.label').textContent.startsWith('%s')).querySelector('.length').textContent\
      """;

  private static final String FIRST_TIMES =
      "return [...document.querySelectorAll('.facts time')].slice(0, 2).map(it => it.dateTime).join()";

  private interface Body {
    void run(Steps steps) throws Exception;
  }

  UnevenRunViews(Browser browser, Mesh mesh, String url) {
    super(browser, mesh, url);
  }

  @Override
  void check() {
    namesAStepThatWasGivenUp();
    countsFromTheFirstAttemptAfterARetryByHand();
    endsALostTimerAndShowsNoLengthForAnInheritedStep();
    findsTheEndOfADetachedChild();
    countsEachStepOfALoopOnce();
    showsTheIdsAndTheRealLengthsOfAnExactRun();
  }

  private void namesAStepThatWasGivenUp() {
    CountDownLatch never = new CountDownLatch(1);
    start(
        "hasty",
        steps -> {
          Pending<?> charge =
              steps.start(Step.of("charge", Boolean.class, () -> never.await(1, TimeUnit.MINUTES)));
          steps.first("race", List.of(charge, steps.timer("limit", Duration.ofMillis(200))));
          steps.giveUp(charge);
          steps.step("mail", String.class, () -> "sent");
        });
    openEnded("hasty", "step mail", "no result may have had its effect");
    assertEquals("", lengthOf("step charge"));
    never.countDown();
  }

  private void countsFromTheFirstAttemptAfterARetryByHand() {
    AtomicInteger tries = new AtomicInteger();
    Step<Integer> pay =
        Step.of(
            "pay",
            Integer.class,
            () ->
                switch (tries.incrementAndGet()) {
                  case 1 -> throw new IOException("busy");
                  case 2 -> throw new PermanentFailure("declined");
                  default -> 3;
                });
    start("mended", steps -> steps.step(pay.backoff(PAUSE, PAUSE)));
    openEnded("mended", "step pay, try 2 ✕");
    join(mesh.tasks().retry("mended"));
    openEnded("mended", "step pay, try 3 3", "Run time", "Last run");
    JsonNode events = client.task("mended").body().get("history");
    assertEquals(
        events.at("/0/time").asText() + "," + events.at("/1/time").asText(),
        browser.evaluate(FIRST_TIMES));
  }

  private void endsALostTimerAndShowsNoLengthForAnInheritedStep() {
    start(
        "racer",
        steps -> {
          steps.step("book", String.class, () -> "booked");
          steps.first(
              "race",
              List.of(steps.timer("slow", Duration.ofHours(1)), steps.timer("quick", PAUSE)));
          steps.signal("end");
        });
    browser.open(page + "tasks/racer");
    browser.awaitText("another call came first", "wait for signal end");
    assertFalse(lengthOf("timer slow").contains("so far"));
    join(mesh.tasks().cancel("racer"));
    openEnded("racer:cleanup", "cleans up after", "step book");
    assertEquals("", lengthOf("step book"));
  }

  private void findsTheEndOfADetachedChild() {
    handle("lingerer", steps -> steps.signal("end"));
    start("leaver", steps -> steps.startDetached("late", Task.of("lingerer")));
    openEnded("leaver", "no end yet");
    join(mesh.tasks().signal("leaver:late", "end", new byte[0]));
    join(mesh.tasks().await("leaver:late", TestPeer.TIMEOUT));
    browser.open("about:blank");
    openEnded("leaver", "child leaver:late");
    await().atMost(TestPeer.TIMEOUT).until(() -> lengthOf("child").matches("\\d.*"));
  }

  private void countsEachStepOfALoopOnce() {
    AtomicInteger tries = new AtomicInteger();
    start(
        "looper",
        steps -> {
          for (int i = 0; i < 10; i++) {
            steps.step(
                Step.of("item-" + i, Integer.class, () -> failThird(tries)).backoff(PAUSE, PAUSE));
          }
        });
    openEnded("looper", "loop of item-# 10 steps, 1 wait ✕ 1 failed");
    assertTrue(lengthOf("loop of").startsWith("≈"));
  }

  private void showsTheIdsAndTheRealLengthsOfAnExactRun() {
    CountDownLatch never = new CountDownLatch(1);
    Step<Boolean> check =
        Step.of("check", Boolean.class, () -> never.await(1100, TimeUnit.MILLISECONDS));
    mesh.workflows()
        .handle(
            Kind.of("precise", Void.class, Boolean.class).exact(),
            (none, steps) -> {
              for (char id = 'a'; id < 'k'; id++) {
                steps.withId("" + id).step("mail", String.class, () -> "sent");
              }
              Pending<Boolean> first = steps.withId("ada@x.org").start(check);
              Pending<Boolean> second = steps.withId("zoë").start(check);
              return first.get() || second.get();
            });
    join(mesh.tasks().enqueue(Task.of("precise").id("precise")));
    openEnded("precise", "loop of mail 10 steps", "step check[ada@x.org]", "step check[zoë]");
    for (String label : List.of("step check[ada", "step check[zo")) {
      assertTrue(lengthOf(label).matches("[\\d.]+\\hs"), lengthOf(label));
    }
    assertFalse(browser.evaluate("return document.body.innerText").contains("mesh.exact"));
  }

  private static int failThird(AtomicInteger tries) throws IOException {
    if (tries.incrementAndGet() == 3) {
      throw new IOException("busy");
    }
    return 0;
  }

  private void handle(String kind, Body body) {
    mesh.workflows()
        .handle(
            Kind.of(kind, Void.class, String.class),
            (none, steps) -> {
              body.run(steps);
              return "done";
            });
  }

  private void start(String kind, Body body) {
    handle(kind, body);
    join(mesh.tasks().enqueue(Task.of(kind).id(kind)));
  }

  private void openEnded(String id, String... texts) {
    join(mesh.tasks().await(id, TestPeer.TIMEOUT));
    browser.open(page + "tasks/" + id);
    browser.awaitText(texts);
  }

  private String lengthOf(String label) {
    return browser.evaluate(LENGTH.formatted(label));
  }
}
