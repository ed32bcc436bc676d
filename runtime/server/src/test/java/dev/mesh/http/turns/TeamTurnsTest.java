package dev.mesh.http.turns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.http.api.Problem;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Turns and rates, on an event loop whose clock the test moves. */
class TeamTurnsTest {
  private static final Cost ONE = Cost.ofRequest(0);
  private static final Cost HEAVY = Cost.ofRequest(1 << 20);

  private final EmbeddedChannel loop = new EmbeddedChannel();
  private final TeamTurns turns = new TeamTurns(it -> it.equals("slow") ? 1 : 0, () -> true);
  private final TeamQueue shop = turns.named("shop");

  private final class Work {
    final CompletableFuture<Void> end = new CompletableFuture<>();
    final Cost cost;
    boolean hasStarted;

    Work(TeamQueue queue, Cost cost) {
      this.cost = cost;
      queue.run(cost, loop.eventLoop(), this::start);
    }

    private CompletionStage<Void> start() {
      assertFalse(hasStarted);
      hasStarted = true;
      return end;
    }
  }

  @BeforeEach
  void stopTheClock() {
    loop.freezeTime();
  }

  private void pass(long millis) {
    loop.advanceTimeBy(millis, TimeUnit.MILLISECONDS);
    loop.runScheduledPendingTasks();
    loop.runPendingTasks();
  }

  @Test
  void eachTeamRunsItsOldestWorkThatFitsWhateverTheOthersDo() {
    for (int seed = 1; seed <= 60; seed++) {
      Random random = new Random(seed);
      List<List<Work>> teams = List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
      for (int step = 0; step < 300; step++) {
        int team = random.nextInt(3);
        List<Work> open = teams.get(team);
        int running = (int) open.stream().filter(it -> it.hasStarted).count();
        if (running == 0 || random.nextInt(4) <= team) {
          Cost cost = Cost.ofTasks(1 + random.nextInt(random.nextBoolean() ? 3 : 40), 0);
          open.add(new Work(turns.named(seed + "t" + team), cost));
        } else if (random.nextBoolean()) {
          open.remove(random.nextInt(running)).end.complete(null);
        } else {
          open.remove(random.nextInt(running)).end.completeExceptionally(Problem.invalid("no"));
        }
        pass(0);
        for (List<Work> each : teams) {
          checkWindow(each, "seed " + seed);
        }
      }
    }
  }

  private static void checkWindow(List<Work> open, String seed) {
    long tasks = 0;
    for (Work work : open) {
      boolean isOldest = tasks == 0;
      tasks += work.cost.permits();
      assertEquals(isOldest || tasks <= 32, work.hasStarted, seed);
    }
  }

  @Test
  void theOnlyTeamTakesNoTurns() {
    TeamTurns alone = new TeamTurns(team -> 0, () -> false);
    TeamQueue queue = alone.named("shop");
    assertTrue(new Work(queue, HEAVY).hasStarted);
    assertTrue(new Work(queue, ONE).hasStarted);
    assertTrue(queue.fits(500, 1 << 20));
    alone.named("billing");
    assertTrue(queue.fits(32, 128 << 10));
    assertFalse(queue.fits(33, 0));
    assertFalse(queue.fits(2, 132 << 10));
  }

  @Test
  void workThatWaitsOrHangsPassesItsTurnOn() {
    assertTrue(new Work(shop, HEAVY.waiting()).hasStarted);
    Work hanging = new Work(shop, HEAVY);
    Work last = new Work(shop, ONE);
    pass(5);
    assertTrue(hanging.hasStarted);
    pass(199);
    assertFalse(last.hasStarted);
    pass(1);
    assertTrue(last.hasStarted);
  }

  @Test
  void workThatThrowsPassesItsTurnOn() {
    CompletionStage<Void> failed =
        shop.run(
            HEAVY,
            loop.eventLoop(),
            () -> {
              throw Problem.invalid("no");
            });
    assertTrue(failed.toCompletableFuture().isCompletedExceptionally());
    assertTrue(new Work(shop, HEAVY).hasStarted);
  }

  @Test
  void overdueWorkStartsWithoutATurn() {
    List<Work> all = Collections.nCopies(50, HEAVY).stream().map(it -> new Work(shop, it)).toList();
    pass(4000);
    assertTrue(all.stream().allMatch(it -> it.hasStarted));
    pass(200);
    assertTrue(new Work(shop, HEAVY).hasStarted);
    assertFalse(new Work(shop, ONE).hasStarted);
  }

  @Test
  void aRateDelaysAndThenRefusesOnlyItsOwnTeam() {
    TeamQueue slow = turns.named("slow");
    Work delayed = new Work(slow, Cost.ofTasks(5, 0));
    assertEquals(
        429, assertThrows(Problem.class, () -> new Work(slow, Cost.ofTasks(6, 0))).status());
    assertTrue(new Work(slow, ONE.withoutPermits()).hasStarted);
    assertTrue(new Work(shop, ONE).hasStarted);
    pass(3999);
    assertFalse(delayed.hasStarted);
    pass(1);
    assertTrue(delayed.hasStarted);
  }

  @Test
  void onlyABatchThatStallsIsFollowedByAFullOne() {
    ImportTurns batches = new ImportTurns(shop, loop.eventLoop(), () -> {});
    assertFalse(allowsFullBatchAfter(batches, 32, 499));
    assertTrue(allowsFullBatchAfter(batches, 32, 500));
    assertTrue(allowsFullBatchAfter(batches, 500, 10_000));
    assertFalse(allowsFullBatchAfter(batches, 500, 4_999));
  }

  private boolean allowsFullBatchAfter(ImportTurns batches, int tasks, long millis) {
    CompletableFuture<Void> end = new CompletableFuture<>();
    batches.begin(tasks / 500.0);
    batches.run(Cost.ofTasks(tasks, 0), () -> end);
    pass(millis);
    end.complete(null);
    pass(10_000);
    return batches.fits(500, 1 << 20);
  }

  @Test
  void theWaitForATurnIsNoStall() {
    List<Work> all = Collections.nCopies(9, HEAVY).stream().map(it -> new Work(shop, it)).toList();
    assertFalse(allowsFullBatchAfter(new ImportTurns(shop, loop.eventLoop(), () -> {}), 32, 1_000));
    assertTrue(all.stream().allMatch(it -> it.hasStarted));
  }

  @Test
  void theBatchAfterAStallKeepsTheRateAndLetsOtherRequestsPass() {
    TeamQueue slow = turns.named("slow");
    ImportTurns batches = new ImportTurns(slow, loop.eventLoop(), () -> {});
    batches.begin(0);
    batches.watch(new CompletableFuture<Void>());
    pass(500);
    assertTrue(batches.fits(4, 0));
    assertFalse(batches.fits(5, 0));
    batches.begin(0);
    CompletableFuture<String> batch =
        batches
            .run(Cost.ofTasks(4, 0), () -> CompletableFuture.completedStage("sent"))
            .toCompletableFuture();
    Work other = new Work(slow, ONE);
    pass(1_000);
    assertTrue(other.hasStarted);
    assertFalse(batch.isDone());
    for (int permit = 1; permit < 4; permit++) {
      pass(4_000);
    }
    assertEquals("sent", batch.getNow("waits"));
  }

  /** The oracle counts thousandths of permits, which it refills for each millisecond. */
  @Test
  void aBucketGivesItsRateAndOneSecondMore() {
    for (int seed = 1; seed <= 60; seed++) {
      Random random = new Random(seed);
      RateBucket bucket = new RateBucket();
      long nowNanos = random.nextLong();
      for (int rate : List.of(10, 200, 1, 50)) {
        long left = 1000L * rate;
        for (int step = 0; step < 200; step++) {
          long millis = random.nextInt(random.nextInt(30) == 0 ? 9000 : 50);
          int permits = 1 + random.nextInt(rate);
          nowNanos += millis * 1_000_000;
          left = Math.min(1000L * rate, left + millis * rate);
          long lack = Math.max(0, 1000L * permits - left);
          boolean isGiven = lack <= 2000L * rate;
          assertEquals(
              isGiven ? OptionalLong.of(lack * 1_000_000 / rate) : OptionalLong.empty(),
              bucket.take(permits, rate, nowNanos, 2_000_000_000),
              "seed " + seed);
          left -= isGiven ? 1000L * permits : 0;
        }
      }
    }
  }
}
