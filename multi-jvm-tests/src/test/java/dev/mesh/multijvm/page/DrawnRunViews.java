package dev.mesh.multijvm.page;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.Mesh;
import dev.mesh.multijvm.support.Browser;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.steps.Step;
import dev.mesh.testkit.TestPeer;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.LongStream;

/**
 * Draws workflows from seeds, and compares the bars on the screen with the times that their
 * handlers have recorded. A bar must cover its own work and no other, which also holds on a slow
 * machine. {@code -Dmesh.sim.seed=N} replays one seed.
 */
final class DrawnRunViews extends Views {
  private static final Kind<Long, String> DRAWN = Kind.of("drawn", Long.class, String.class);
  private static final Kind<Part, String> PART = Kind.of("drawn-part", Part.class, String.class);
  private static final int SEEDS = 6;
  private static final int CALLS = 6;

  /** Allows for the rounding of clocks and of pixels. */
  private static final long SLACK_MILLIS = 3;

  /** Converts the pixels of each bar to times, by the axis above it. */
  private static final String READ_BARS =
      """
      const ticks = document.querySelector('.ticks');
      const axis = ticks.getBoundingClientRect();
      const timeAt = x => Math.round(+ticks.dataset.from + (x - axis.left) / axis.width * (ticks.dataset.to - ticks.dataset.from));
      return [...document.querySelectorAll('summary .line')].filter(it => !/attempt/.test(it.innerText)).map(it => {
        const { left, right } = it.querySelector('rect').getBoundingClientRect();
        const words = [it.querySelector('.label'), it.querySelector('.reason')].filter(Boolean).map(it => it.textContent);
        return [words.join(': '), timeAt(left), timeAt(right), it.querySelector('.length').textContent.includes('≈')].join('|');
      }).join('\\n')\
      """;

  private enum Action {
    STEP,
    RETRIED_STEP,
    CAUGHT_FAILURE,
    SLEEP,
    TIME_OUT,
    CHILD,
    FAILURE
  }

  private record Call(Action action, String name, long millis) {}

  record Part(long seed, long millis) {}

  private record Work(long began, long ended) {}

  /** A bar that the page must show. Without work, it is a timer of at least {@code millis}. */
  private record Expected(String words, boolean hasWork, long millis) {}

  private record Bar(String words, long from, long to, boolean isDerived) {
    static Bar of(String line) {
      String[] parts = line.split("\\|", -1);
      return new Bar(
          parts[0], Long.parseLong(parts[1]), Long.parseLong(parts[2]), parts[3].equals("true"));
    }
  }

  private final Map<Long, List<Work>> recorded = new ConcurrentHashMap<>();
  private final Set<String> tried = ConcurrentHashMap.newKeySet();

  DrawnRunViews(Browser browser, Mesh mesh, String url) {
    super(browser, mesh, url);
  }

  @Override
  void check() throws IOException {
    mesh.workflows().handle(DRAWN, this::run);
    mesh.workflows().handle(PART, (part, steps) -> work(part.seed(), part.millis()));
    Long only = Long.getLong("mesh.sim.seed");
    List<Long> seeds = only == null ? LongStream.range(0, SEEDS).boxed().toList() : List.of(only);
    for (long seed : seeds) {
      recorded.put(seed, new CopyOnWriteArrayList<>());
      join(mesh.tasks().enqueue(Task.of("drawn").id("drawn-" + seed).payload("" + seed)));
    }
    for (long seed : seeds) {
      join(mesh.tasks().await("drawn-" + seed, TestPeer.TIMEOUT));
      browser.open(page + "tasks/drawn-" + seed);
      browser.awaitText("Task drawn-" + seed, "step last");
      compare(seed, browser.evaluate(READ_BARS).lines().map(Bar::of).toList());
    }
    browser.takeScreenshots("drawn-run");
  }

  private static List<Call> draw(long seed) {
    Random random = new Random(seed * 7919);
    List<Call> calls = new ArrayList<>();
    for (int i = 0; i < CALLS; i++) {
      Action action = Action.values()[random.nextInt(Action.values().length - 1)];
      calls.add(new Call(action, Character.toString('a' + i), 50 + random.nextInt(200)));
    }
    calls.add(new Call(seed % 2 == 0 ? Action.STEP : Action.FAILURE, "last", 50));
    return calls;
  }

  private String run(Long seed, Steps steps) throws Exception {
    for (Call call : draw(seed)) {
      Duration length = Duration.ofMillis(call.millis());
      Step<String> step = Step.of(call.name(), String.class, () -> tryOnce(seed, call));
      switch (call.action()) {
        case STEP, FAILURE -> steps.step(step);
        case RETRIED_STEP -> steps.step(step.backoff(length, length));
        case CAUGHT_FAILURE -> {
          try {
            steps.step(step);
          } catch (PermanentFailure expected) {
            // The handler goes on, so the failure is stored.
          }
        }
        case SLEEP -> steps.sleep(length);
        case TIME_OUT -> steps.signal(call.name(), length);
        case CHILD -> steps.start(call.name(), PART.task(new Part(seed, call.millis()))).get();
      }
    }
    return "done";
  }

  private String tryOnce(long seed, Call call) throws IOException {
    String result = work(seed, call.millis());
    if (call.action() == Action.RETRIED_STEP && tried.add(seed + call.name())) {
      throw new IOException("busy");
    } else if (call.action() == Action.CAUGHT_FAILURE || call.action() == Action.FAILURE) {
      throw new PermanentFailure("declined");
    }
    return result;
  }

  private String work(long seed, long millis) {
    long began = System.currentTimeMillis();
    while (System.currentTimeMillis() < began + millis) {
      LockSupport.parkNanos(1_000_000);
    }
    recorded.get(seed).add(new Work(began, System.currentTimeMillis()));
    return "ok";
  }

  private static List<Expected> expected(long seed, Call call) {
    String step = "step " + call.name();
    return switch (call.action()) {
      case STEP -> List.of(new Expected(step, true, 0));
      case CAUGHT_FAILURE, FAILURE -> List.of(new Expected(step + ": declined", true, 0));
      case RETRIED_STEP ->
          List.of(
              new Expected(step + ", try 1: busy", true, 0),
              new Expected("wait before try 2 of " + call.name(), false, call.millis() / 2),
              new Expected(step + ", try 2", true, 0));
      case SLEEP -> List.of(new Expected("sleep", false, call.millis()));
      case TIME_OUT ->
          List.of(new Expected("wait for signal " + call.name(), false, call.millis()));
      case CHILD ->
          List.of(new Expected("child drawn-%d:%s".formatted(seed, call.name()), true, 0));
    };
  }

  private void compare(long seed, List<Bar> bars) {
    List<Expected> all = draw(seed).stream().flatMap(it -> expected(seed, it).stream()).toList();
    List<Work> works = recorded.get(seed);
    assertEquals(
        all.stream().map(Expected::words).toList(),
        bars.stream().map(it -> it.words().replaceAll("[\\w.]+(Exception|Failure): ", "")).toList(),
        "seed " + seed);
    int next = 0;
    for (int i = 0; i < bars.size(); i++) {
      Bar bar = bars.get(i);
      String where = "seed %d: %s among %s".formatted(seed, bar, works);
      assertEquals(bar.words().startsWith("step"), bar.isDerived(), where);
      assertInOrder(i == 0 ? 0 : bars.get(i - 1).to(), bar.from(), where);
      assertInOrder(next == 0 ? 0 : works.get(next - 1).ended(), bar.from(), where);
      assertInOrder(bar.from() + all.get(i).millis(), bar.to(), where);
      if (all.get(i).hasWork()) {
        Work own = works.get(next++);
        assertInOrder(bar.from(), own.began(), where);
        assertInOrder(own.ended(), bar.to(), where);
      }
      if (next < works.size()) {
        assertInOrder(bar.to(), works.get(next).began(), where);
      }
    }
    assertEquals(works.size(), next, "seed " + seed);
  }

  private static void assertInOrder(long earlier, long later, String where) {
    assertTrue(
        earlier <= later + SLACK_MILLIS, "%d is after %d; %s".formatted(earlier, later, where));
  }
}
