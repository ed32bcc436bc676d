package dev.mesh.protocols.tasks.auction;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.simulation.Seeds;
import dev.mesh.protocols.tasks.activity.WorkerView;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Judges the rests while a backlog of long tasks keeps the sound workers busy. */
@Tag("lane2")
class BacklogSimulationTest {
  private static final int TASKS = 60;
  private static final long HOUR = 3_600_000;

  private Day day;
  private Ledgers ledgers;
  private Jobs jobs;

  /** The numbers of the workers that were seen in each state. */
  private final Map<WorkerView.Health, Set<String>> seen = new EnumMap<>(WorkerView.Health.class);

  @Test
  void keepsTheBacklogForTheSoundWorkers() {
    Seeds.run(Day.OF_BACKLOGS.size(), this::judge);
  }

  @Test
  void agentsThatPickGetTheTasksThatWaitAtAHangingPeer() {
    Seeds.run(List.of(845L, 1_020L), this::judge);
  }

  private long judge(long seed) {
    SeededRandom draws = new SeededRandom(seed);
    play(Day.drawBacklog(seed, draws), draws);
    check();
    return jobs.all.values().stream().map(it -> it.endedAt).toList().hashCode();
  }

  private void play(Day drawn, SeededRandom draws) {
    day = drawn;
    ledgers = new Ledgers(day, draws);
    jobs = new Jobs(day, ledgers, draws);
    seen.clear();
    ledgers.start(day, jobs);
    // Beside a worker that hangs, the others must get through a burst of bad tasks.
    int burst = day.trouble() == Day.Trouble.HANGING ? 40 : 0;
    for (int i = 0; i < TASKS + burst; i++) {
      boolean isInBurst = i >= 8 && i < 8 + burst;
      ledgers.events.after(100 + i, isInBurst ? () -> jobs.submit(true) : jobs::submit);
    }
    repeat(day.runMillis() / 100, ledgers::tick);
    repeat(day.runMillis() / 10, () -> ledgers.look(this::note));
    ledgers.events.run(
        2L * TASKS * day.runMillis() + 2 * HOUR, () -> !jobs.all.isEmpty() && open() == 0);
  }

  private void repeat(long millis, Runnable action) {
    action.run();
    ledgers.events.after(millis, () -> repeat(millis, action));
  }

  private void note(WorkerView worker) {
    for (WorkerView.Kind kind : worker.kinds()) {
      seen.computeIfAbsent(kind.health(), any -> new TreeSet<>()).addAll(worker.capabilities());
    }
  }

  private long open() {
    return jobs.all.values().stream().filter(it -> it.endedAt == 0 && !it.hangs).count();
  }

  private void check() {
    expect(open() == 0, open() + " tasks have not ended");
    // A last try waits for a sound worker for an hour, and then takes any worker.
    long lost =
        jobs.all.values().stream()
            .filter(it -> !it.isPaid && !it.isBad && !it.hangs && it.waitedMillis < HOUR)
            .count();
    expect(lost <= mostLost(), lost + " good orders are lost");
    Set<String> broken =
        IntStream.range(0, day.trouble() == Day.Trouble.BROKEN ? day.troubled() : 0)
            .mapToObj(it -> "number" + it)
            .collect(Collectors.toSet());
    Set<String> alerts = seen.getOrDefault(WorkerView.Health.FAILING, Set.of());
    expect(day.trouble() == Day.Trouble.HANGING || alerts.equals(broken), "alerts for " + alerts);
    expect(
        day.trouble() != Day.Trouble.NONE || !seen.containsKey(WorkerView.Health.RESTING),
        "bad tasks have rested a worker");
    expect(
        seen.containsKey(WorkerView.Health.CRASHING) == (day.trouble() == Day.Trouble.CRASHING),
        "the alert of a crash loop is wrong");
  }

  /**
   * Without retries, the tries before a rest and each probe cost a task. A broken worker completes
   * the first step of a workflow, so it may look sound when it gets the last try of the second.
   */
  private int mostLost() {
    return switch (day.trouble()) {
      case OUTAGE -> TASKS;
      case BROKEN ->
          switch (day.handler()) {
            case AT_MOST_ONCE -> 25 * day.troubled();
            case STEPS -> day.troubled() == 2 ? 3 : 1;
            case PLAIN -> 0;
          };
      default -> 0;
    };
  }

  private void expect(boolean holds, String otherwise) {
    assertTrue(holds, () -> otherwise + " on " + day);
  }
}
