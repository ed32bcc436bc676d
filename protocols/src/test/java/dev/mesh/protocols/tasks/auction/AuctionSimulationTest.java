package dev.mesh.protocols.tasks.auction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.simulation.Seeds;
import dev.mesh.protocols.tasks.activity.WorkerView;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Judges the auction by what the handlers have seen: which orders were paid, where, and when. */
class AuctionSimulationTest {
  private Day day;
  private Ledgers ledgers;
  private Jobs jobs;

  /** The errors of the first worker while it deserved an alert. */
  private final Set<String> alerts = new TreeSet<>();

  @Test
  void routesAroundTrouble() {
    Seeds.run(
        Day.OF_STREAMS.size(),
        seed -> {
          SeededRandom draws = new SeededRandom(seed);
          play(Day.draw(seed, draws), draws);
          check();
          return jobs.all.values().stream().map(it -> it.endedAt).toList().hashCode();
        });
  }

  @Test
  void withoutLearningABrokenWorkerLosesOrders() {
    play(
        new Day(
            Day.Trouble.BROKEN,
            1,
            Collections.nCopies(3, Day.Sort.LIBRARY),
            1,
            200,
            Day.Handler.STEPS,
            true,
            0,
            false,
            false),
        new SeededRandom(1));
    assertTrue(lost() > 100, lost() + " orders are lost");
    assertEquals(Set.of(), alerts);
  }

  private void play(Day drawn, SeededRandom draws) {
    day = drawn;
    ledgers = new Ledgers(day, draws);
    jobs = new Jobs(day, ledgers, draws);
    alerts.clear();
    ledgers.start(day, jobs);
    for (long left = Day.END / 1_000 * Day.TASKS_PER_SECOND; left > 0; left--) {
      ledgers.events.after(draws.between(100, Day.END), jobs::submit);
    }
    long end = Day.END + 20_000;
    LongStream.range(0, end / 100).forEach(it -> ledgers.events.after(100 * it, ledgers::tick));
    LongStream.range(0, end / 1_000)
        .forEach(it -> ledgers.events.after(1_000 * it, () -> ledgers.look(this::check)));
    if (day.hasElection()) {
      ledgers.events.after(Day.TROUBLE_BEGINS + draws.below(5_000), ledgers::elect);
    }
    ledgers.events.run(end, () -> false);
  }

  private void check(WorkerView worker) {
    long now = ledgers.events.now();
    boolean mayFail =
        IntStream.range(0, day.troubled())
                .anyMatch(it -> worker.capabilities().contains("number" + it))
            && now < Day.END
            && (day.trouble() == Day.Trouble.BROKEN || day.trouble() == Day.Trouble.FLAPPING);
    for (WorkerView.Kind kind : worker.kinds()) {
      if (kind.health() == WorkerView.Health.FAILING) {
        expect(mayFail, "an alert at " + now + " for " + worker);
        alerts.add(kind.lastError());
      } else if (kind.health() == WorkerView.Health.RESTING) {
        expect(
            day.troubleOf(0, now) != Day.Trouble.OUTAGE
                || now < Day.TROUBLE_BEGINS + (day.hasElection() ? 10_000 : 5_000),
            "a rest at " + now + ", although all fail");
      }
    }
  }

  private void check() {
    expect(jobs.all.values().stream().allMatch(it -> it.endedAt > 0), "a task has not ended");
    double share = jobs.shareOf(0, Day.TROUBLE_BEGINS + 20_000, Day.TROUBLE_ENDS);
    double most =
        switch (day.trouble()) {
          case BROKEN, HOT -> 0.08;
          case SLOW -> 0.15;
          case FLAPPING, OUTAGE, BROWNOUT, NONE, HANGING, CRASHING -> 0.6;
        };
    expect(share <= most, "the share in the trouble is " + share);
    if (day.trouble() != Day.Trouble.OUTAGE && day.trouble() != Day.Trouble.BROWNOUT) {
      expect(lost() == 0, lost() + " good orders are lost");
    }
    expect(
        day.trouble() != Day.Trouble.BROKEN || alerts.contains("no route to the bank"),
        "the alerts are " + alerts);
    for (int worker = 0; worker < day.sorts().size(); worker++) {
      double healed = jobs.shareOf(worker, Day.END - 15_000, Day.END);
      expect(healed >= 1.0 / 6, "the share of worker " + worker + " a minute later is " + healed);
    }
    long slowest =
        jobs.all.values().stream()
            .filter(it -> it.isPaid)
            .mapToLong(it -> it.endedAt - it.submittedAt)
            .max()
            .orElseThrow();
    expect(
        slowest <= 5_000 + (day.trouble() == Day.Trouble.SLOW ? 16 : 4) * day.runMillis(),
        "an order has taken " + slowest + " ms");
  }

  private long lost() {
    return jobs.all.values().stream().filter(it -> !it.isPaid && !it.isBad).count();
  }

  private void expect(boolean holds, String otherwise) {
    assertTrue(holds, () -> otherwise + " on " + day);
  }
}
