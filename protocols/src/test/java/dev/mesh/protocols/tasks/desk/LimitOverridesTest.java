package dev.mesh.protocols.tasks.desk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.ledger.LimitUse;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The limits of an operator, and a rate beside a cap with the same key. */
class LimitOverridesTest {
  private static final WorkerId WORKER = DeskFixture.A;
  private static final Limit CAP = new Limit("acme", 2, 0);
  private static final Limit RATE = new Limit("acme", 2, 10_500);

  private final Deque<AwardedTask> running = new ArrayDeque<>();
  private DeskFixture desk;
  private int submitted;
  private int startsOfRate;

  private void begin(int level) {
    desk = new DeskFixture(DeskFixture.settings(1L << 40));
    desk.level = level;
    desk.offer(WORKER, 1_000);
    running.clear();
    startsOfRate = 0;
  }

  /** Completes the new tasks of the rate at once, and keeps those of the cap running. */
  private void work() {
    Deque<AwardedTask> awarded = new ArrayDeque<>();
    while (true) {
      Stream.ofNullable(desk.orders.get(WORKER.peer()))
          .flatMap(it -> it.awards().stream())
          .forEach(awarded::add);
      if (awarded.isEmpty()) {
        return;
      }
      AwardedTask next = awarded.remove();
      if (next.id().startsWith("rate")) {
        startsOfRate++;
        desk.complete(WORKER, next);
      } else {
        running.add(next);
        desk.runs(WORKER, next, true, running.size());
      }
    }
  }

  private void submit(Limit limit, int count) {
    for (int i = 0; i < count; i++) {
      desk.submit((limit.isRate() ? "rate" : "cap") + submitted++, 0, 0, limit);
      work();
    }
  }

  private void set(Limit limit) {
    desk.call(new OperatorCall.SetLimit(desk.nextCall(), limit));
    work();
  }

  private void pass(long millis) {
    running.forEach(it -> desk.runs(WORKER, it, true, running.size()));
    desk.pass(millis);
    work();
  }

  private List<LimitUse> list(String prefix, String after, int maxKeys) {
    desk.call(new OperatorCall.ListLimits(desk.nextCall(), prefix, after, maxKeys));
    return ((Answer.Limits) desk.answers.get(0)).limits();
  }

  @Test
  void raisesTheRateOfWaitingTasksAlsoIfTheyAreOlderThanTheLevel() {
    for (int level : List.of(Build.LEVEL_3, Build.LEVEL_4)) {
      begin(level);
      submit(RATE, 6);
      desk.level = Build.LEVEL_4;
      Limit raised = new Limit("acme", 5, 10_500);
      set(raised);
      assertEquals(5, startsOfRate);
      desk.restart();
      assertEquals(
          List.of(new LimitUse("acme", true, Optional.of(RATE), Optional.of(raised), 5, 1)),
          list("", "", 9));
      assertEquals(
          Optional.of("limit 'acme' is reached: at most 5 starts in 10500 ms"),
          desk.view("rate" + (submitted - 1)).why());
    }
  }

  @Test
  void theStartsOfLevel3CountForTheRateAndNotForTheCap() {
    begin(Build.LEVEL_3);
    submit(RATE, 2);
    desk.level = Build.LEVEL_4;
    submit(CAP, 3);
    submit(RATE, 1);
    assertEquals(List.of(2, 2), List.of(running.size(), startsOfRate));
  }

  @Test
  void aRateAndACapShareTheirPermitsAtLevel3() {
    begin(Build.LEVEL_3);
    submit(RATE, 2);
    submit(CAP, 1);
    assertTrue(running.isEmpty());
  }

  @Test
  void listsWholeKeysInTheirOrder() {
    begin(Build.LEVEL_4);
    Stream.of(CAP, RATE, new Limit("acme.eu", 1, 0), new Limit("b", 1, 0))
        .forEach(it -> submit(it, 1));
    Stream.of("a", "acme", "acme-2").forEach(it -> set(new Limit(it, 1, 0)));
    assertEquals(List.of("acme", "acme"), list("ac", "", 1).stream().map(LimitUse::key).toList());
    assertEquals(
        List.of("acme-2", "acme.eu"), list("ac", "acme", 9).stream().map(LimitUse::key).toList());
  }

  /** Starts each task as soon as its own sort of limit allows that. */
  private static final class Model {
    final List<Long> freeAt = new ArrayList<>();
    Limit rate = RATE;
    int cap = CAP.max();
    int tasksOfRate;
    int startsOfRate;
    int openOfCap;
    int running;

    void advance(long now) {
      freeAt.removeIf(it -> it <= now);
      freeAt.replaceAll(it -> Math.min(it, now + rate.perMillis()));
      for (; startsOfRate < tasksOfRate && freeAt.size() < rate.max(); startsOfRate++) {
        freeAt.add(now + rate.perMillis());
      }
      running = Math.max(running, Math.min(cap, openOfCap));
    }
  }

  @Test
  void startsExactlyTheTasksThatTheLimitsInForceAllow() {
    for (int seed = 1; seed <= 20; seed++) {
      begin(Build.LEVEL_4);
      Random random = new Random(seed);
      Model model = new Model();
      for (int step = 0; step < 80; step++) {
        act(random, model);
        model.advance(desk.now);
        assertEquals(
            List.of(model.running, model.startsOfRate),
            List.of(running.size(), startsOfRate),
            "seed %s, step %s, running %s"
                .formatted(seed, step, running.stream().map(AwardedTask::id).toList()));
      }
    }
  }

  private void act(Random random, Model model) {
    switch (random.nextInt(9)) {
      case 0 -> {
        model.tasksOfRate += 3;
        submit(RATE, 3);
      }
      case 1 -> {
        model.openOfCap += 2;
        submit(CAP, 2);
      }
      case 2 -> {
        model.cap = 1 + random.nextInt(5);
        set(new Limit("acme", model.cap, 0));
      }
      case 3 -> {
        model.rate = new Limit("acme", 1 + random.nextInt(5), 500 + 5_000L * random.nextInt(4));
        set(model.rate);
      }
      case 4 -> {
        model.rate = RATE;
        model.cap = CAP.max();
        desk.call(new OperatorCall.ResetLimit(desk.nextCall(), "acme"));
        work();
      }
      case 5, 6 -> {
        if (model.running > 0) {
          model.running--;
          model.openOfCap--;
          desk.complete(WORKER, running.remove());
          work();
        }
      }
      default -> pass(3_000);
    }
  }
}
