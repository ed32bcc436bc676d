package dev.mesh.task.schedule.rules;

import static dev.mesh.task.schedule.rules.ShardModel.MINUTE;
import static dev.mesh.task.schedule.rules.ShardModel.SECOND;
import static dev.mesh.task.schedule.rules.ShardModel.START;
import static dev.mesh.task.schedule.rules.ShardModel.definition;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.schedule.rules.Definition.Missed;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class BackfillTest {
  private static final Instant NOW = Instant.ofEpochMilli(START);

  /** The oracle is a second shard, whose schedule was never paused. */
  @Test
  void aBackfillHasTheRunsThatAPauseHasLeftOut() {
    LongStream.rangeClosed(1, 60).forEach(BackfillTest::compareWithRunningSchedule);
  }

  private static void compareWithRunningSchedule(long seed) {
    Random random = new Random(seed);
    String when =
        random.nextInt(4) == 0 ? "* * * * *" : "every %ds".formatted(random.nextInt(1, 9));
    Definition definition = definition(when, Missed.ALL, false, "");
    ShardModel paused = new ShardModel();
    if (random.nextBoolean()) {
      paused.put("s", definition("every 1s", Missed.ALL, false, "older"));
    }
    paused.persist(Changes.putPaused(paused.table, "s", definition, paused.clock()));
    paused.restart();
    assertEquals(List.of(), paused.runFor(3 * MINUTE), "seed " + seed);

    ShardModel running = new ShardModel();
    running.put("s", definition);
    long from = START + random.nextInt(1, 180) * SECOND;
    long to = from + random.nextInt(180) * SECOND;
    List<Run> expected =
        running.runFor(3 * MINUTE).stream()
            .map(Submissions.Attempt::run)
            .filter(it -> from <= it.time() && it.time() <= to)
            .toList();
    Backfill backfill =
        new Backfill("s", Instant.ofEpochMilli(from), Instant.ofEpochMilli(to), false);
    assertEquals(
        expected,
        backfill.runs(definition, Times.NEVER, NOW.plusMillis(3 * MINUTE)),
        "seed " + seed);
  }

  private static List<Run> eachSecond(Instant from, Instant to) {
    return new Backfill("s", from, to, false)
        .runs(definition("every 1s", Missed.ALL, false, ""), START, NOW);
  }

  @Test
  void takesAtMostAThousandTimes() {
    assertEquals(1_000, eachSecond(NOW.minusSeconds(999), Instant.MAX).size());
    assertThrows(InvalidTaskException.class, () -> eachSecond(NOW.minusSeconds(1_000), NOW));
  }

  @Test
  void refusesASpanThatIsReversedOrNotInThePast() {
    assertThrows(InvalidTaskException.class, () -> eachSecond(NOW, NOW.minusSeconds(1)));
    assertThrows(InvalidTaskException.class, () -> eachSecond(NOW.plusSeconds(1), Instant.MAX));
    assertThrows(InvalidTaskException.class, () -> eachSecond(Instant.MIN, NOW));
  }
}
