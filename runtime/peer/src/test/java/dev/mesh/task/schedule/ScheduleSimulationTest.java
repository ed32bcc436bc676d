package dev.mesh.task.schedule;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.http.FakeMemory;
import dev.mesh.http.FakeTasks;
import dev.mesh.task.Task;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.schedule.Schedule.Missed;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs a schedule for some hours while peers and leaders are lost. Each call to the ledger may fail
 * before or after it has taken effect. Handlers run late, run again after they have finished, and
 * read clocks that differ by up to {@link #CLOCK_ERROR}.
 */
class ScheduleSimulationTest {
  private static final int SEEDS = 200;
  private static final Instant START = Instant.parse("2026-01-01T00:00:30Z");
  private static final Duration INTERVAL = Duration.ofMinutes(1);
  private static final Duration CLOCK_ERROR = Duration.ofSeconds(40);

  private FakeTasks ledger;
  private Random random;
  private Schedules schedules;
  private ScheduleKind handler;
  private Instant now = START;
  private Instant clock = START;
  private boolean faults = true;

  /**
   * The links whose handler has returned a result. A link is the task that waits for one scheduled
   * time.
   */
  private final Set<String> ended = new HashSet<>();

  static Stream<Long> seeds() {
    return Stream.iterate(1L, seed -> seed + 1).limit(SEEDS);
  }

  private void start(long seed, Missed missed) {
    random = new Random(seed);
    ledger = new FakeTasks(Map.of("echo", Task::payload));
    schedules = new Schedules(ledger, new FakeMemory(Schedules.NAMESPACE), () -> clock);
    handler = new ScheduleKind(lossy(ledger), schedules, () -> clock);
    Schedule schedule = Schedule.of("tick", "every 1m", Task.of("echo")).missed(missed);
    schedules.put(schedule).toCompletableFuture().join();
  }

  /** Returns a ledger whose calls fail now and then, and may have taken effect nevertheless. */
  private Tasks lossy(Tasks tasks) {
    return (Tasks)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Tasks.class},
            (proxy, method, arguments) -> {
              boolean fails = faults && random.nextInt(4) == 0;
              if (fails && random.nextBoolean()) {
                return lost();
              }
              Object answer = method.invoke(tasks, arguments);
              return fails ? lost() : answer;
            });
  }

  private static CompletionStage<Object> lost() {
    return CompletableFuture.failedStage(
        new TasksException(Code.UNAVAILABLE, "the leader was lost", false));
  }

  private void simulate() {
    for (int step = 0; step < 400; step++) {
      now = now.plusSeconds(random.nextInt(60));
      List<Task> due = due();
      if (!due.isEmpty()) {
        run(due.get(random.nextInt(due.size())));
      }
    }
    faults = false;
    now = now.plus(INTERVAL);
    for (Optional<Task> next = firstOpen(); next.isPresent(); next = firstOpen()) {
      run(next.get());
    }
  }

  private Optional<Task> firstOpen() {
    return due().stream().filter(link -> !ended.contains(link.id())).findFirst();
  }

  /**
   * Returns the links that the ledger may award now, and the links that old workers may still run.
   */
  private List<Task> due() {
    return ledger.submitted().stream()
        .filter(task -> task.kind().equals(ScheduleKind.NAME))
        .filter(task -> !task.timing().notBefore().orElseThrow().isAfter(now))
        .filter(task -> !ended.contains(task.id()) || (faults && random.nextInt(20) == 0))
        .toList();
  }

  private void run(Task link) {
    long error = faults ? CLOCK_ERROR.toMillis() : 0;
    clock = now.plusMillis((long) ((2 * random.nextDouble() - 1) * error));
    try {
      handler.run(Link.read(link.payload().toArray()));
      ended.add(link.id());
    } catch (Exception e) {
      assertEquals(Code.UNAVAILABLE, ((TasksException) e).code());
    }
  }

  /** Returns the times for which the schedule has made a task. */
  private List<Instant> made() {
    return ledger.submitted().stream()
        .map(Task::id)
        .filter(id -> id.startsWith("tick:"))
        .map(id -> Instant.parse(id.substring("tick:".length())))
        .sorted()
        .toList();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void eachTimeMakesExactlyOneTask(long seed) {
    start(seed, Missed.ALL);
    simulate();
    List<Instant> made = made();
    List<Instant> missing = new ArrayList<>();
    Instant time = START.plusSeconds(30);
    for (; !time.isAfter(now); time = time.plus(INTERVAL)) {
      if (!made.contains(time)) {
        missing.add(time);
      }
    }
    assertEquals(List.of(), missing);
    assertEquals(Duration.between(START, time).dividedBy(INTERVAL), made.size());
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aScheduleGoesOnAfterMissedTimes(long seed) {
    start(seed, Missed.LATEST);
    simulate();
    List<Instant> made = made();
    assertTrue(
        Duration.between(made.get(made.size() - 1), now).compareTo(INTERVAL) < 0,
        "the latest time is " + made.get(made.size() - 1) + " at " + now);
  }
}
