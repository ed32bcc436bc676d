package dev.mesh.task.schedule.rules;

import static dev.mesh.task.schedule.rules.ShardModel.HOUR;
import static dev.mesh.task.schedule.rules.ShardModel.MINUTE;
import static dev.mesh.task.schedule.rules.ShardModel.SECOND;
import static dev.mesh.task.schedule.rules.ShardModel.START;
import static dev.mesh.task.schedule.rules.ShardModel.definition;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.schedule.rules.Definition.Missed;
import dev.mesh.task.schedule.rules.Run.Outcome;
import dev.mesh.task.schedule.rules.Submissions.Attempt;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs a shard while it restarts, its schedules are replaced, and calls to the ledger fail before
 * or after they have taken effect. The invariants are checked after every write.
 */
class ScheduleSimulationTest {
  private static final int SEEDS = 50;
  private static final int STEPS = 600;
  private static final long INTERVAL = 20 * SECOND;
  private static final List<String> NAMES = List.of("all", "latest", "none", "skip");

  private final ShardModel shard = new ShardModel();
  private Random random;

  static LongStream seeds() {
    return LongStream.rangeClosed(1, SEEDS);
  }

  private void start(long seed) {
    random = new Random(seed);
    NAMES.forEach(this::replace);
  }

  private void replace(String name) {
    Missed missed =
        switch (name) {
          case "latest" -> Missed.LATEST;
          case "none" -> Missed.NONE;
          default -> Missed.ALL;
        };
    shard.put(name, definition("every 20s", missed, name.equals("skip"), "" + random.nextInt()));
  }

  private void step() {
    switch (random.nextInt(20)) {
      case 0 -> restart();
      case 1 -> shard.snapshot();
      case 2 -> replace(NAMES.get(random.nextInt(NAMES.size())));
      case 3 -> shard.openTasks.clear();
      case 4, 5, 6, 7 -> shard.elapsed += random.nextInt(10) * SECOND;
      case 8, 9, 10, 11, 12 -> shard.tick();
      default -> callLedger();
    }
    assertTrue(shard.openTasks.stream().filter(id -> id.startsWith("skip:")).count() <= 1);
  }

  private void restart() {
    List<Entry> before = List.copyOf(shard.table.after(""));
    shard.restart();
    assertEquals(before, List.copyOf(shard.table.after("")));
    shard.elapsed += random.nextInt(10) == 0 ? 3 * MINUTE : 0;
  }

  private void callLedger() {
    Attempt attempt = random.nextBoolean() ? shard.attempts.poll() : shard.attempts.pollLast();
    if (attempt != null) {
      Outcome outcome = random.nextInt(8) == 0 ? Outcome.PENDING : shard.carryOut(attempt);
      shard.answer(attempt, random.nextInt(8) == 0 ? Outcome.PENDING : outcome);
    }
  }

  private static List<Long> timesOf(String name, List<Attempt> tasks) {
    return tasks.stream().filter(it -> it.name().equals(name)).map(it -> it.run().time()).toList();
  }

  /** Returns the scheduled times after {@code from} up to now. */
  private List<Long> timesSince(long from) {
    return LongStream.rangeClosed(from / INTERVAL + 1, shard.elapsed / INTERVAL)
        .mapToObj(n -> START + n * INTERVAL)
        .toList();
  }

  private void assertAllRunOnTime() {
    long from = shard.elapsed;
    List<Attempt> tasks = shard.runFor(MINUTE);
    for (String name : List.of("all", "latest", "none")) {
      assertEquals(timesSince(from), timesOf(name, tasks), name);
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void eachTimeMakesOneTaskInOrder(long seed) {
    start(seed);
    for (int i = 0; i < STEPS; i++) {
      step();
      for (Attempt attempt : shard.attempts) {
        Attempt first = shard.ledger.getOrDefault(attempt.run().taskId(attempt.name()), attempt);
        assertEquals(first.definition(), attempt.definition(), "a change has split a run");
      }
    }
    shard.runFor(20 * SECOND);
    assertAllRunOnTime();
    List<Attempt> tasks = List.copyOf(shard.ledger.values());
    assertEquals(timesSince(0), timesOf("all", tasks));
    for (String name : NAMES) {
      List<Long> times = timesOf(name, tasks);
      assertEquals(times.stream().sorted().distinct().toList(), times, name);
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void allIsRightOnceTheClockIs(long seed) {
    start(seed);
    for (int i = 0; i < STEPS; i++) {
      if (random.nextInt(100) == 0) {
        shard.clockError = random.nextLong(-HOUR, HOUR) / SECOND * SECOND;
      }
      step();
    }
    shard.clockError = 0;
    shard.runFor(SteadyClock.PROBATION_MILLIS + DueTimes.GRACE_MILLIS + INTERVAL);
    assertAllRunOnTime();
  }
}
