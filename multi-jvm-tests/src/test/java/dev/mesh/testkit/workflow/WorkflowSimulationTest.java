package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.TasksException;
import dev.mesh.testkit.workflow.CrashingLedger.Fault;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

/**
 * Runs each {@link RandomWorkflow} undisturbed, and then with a crash at every point, changes of
 * leader and a retention of seconds. All its tasks must see the same and end the same, and no
 * stored step may run again.
 *
 * <p>{@code mesh.sim.factor} multiplies the number of seeds; {@code mesh.sim.seed} runs only one.
 */
class WorkflowSimulationTest {
  private static final int SEEDS = 40;
  private static final long SHORT_RETENTION_MILLIS = 2_000;
  private static final long LONG_RETENTION_MILLIS = Duration.ofDays(365_000).toMillis();
  private static final long MAX_EFFORT = 1_000_000;

  /** The ends of all attempts, the steps that have run, and the answers to signals and cancels. */
  private record Story(List<String> ends, Set<String> steps, List<String> answers) {}

  @Test
  void crashesChangeNoBranchAndRepeatNoStoredStep() {
    Long only = Long.getLong("mesh.sim.seed");
    long last = only == null ? SEEDS * Long.getLong("mesh.sim.factor", 1) : only;
    for (long seed = only == null ? 1 : only; seed <= last; seed++) {
      try {
        check(seed);
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError(
            "seed %d fails (replay it with -Dmesh.sim.seed=%d): %s".formatted(seed, seed, e), e);
      }
    }
  }

  private static void check(long seed) {
    CrashingLedger calm = new CrashingLedger(LONG_RETENTION_MILLIS, any -> Fault.NONE);
    Story expected = play(seed, calm, false);
    assertEquals(expected, play(seed, faulty(any -> Fault.NONE), true), "replaying every step");
    assertEquals(expected, play(seed, faulty(any -> Fault.NEW_LEADER), false), "new leaders");
    SplittableRandom random = new SplittableRandom(seed);
    for (int point = 0; point < calm.points(); point++) {
      int crashAt = point;
      Fault crash = random.nextBoolean() ? Fault.CRASH : Fault.CRASH_AND_NEW_LEADER;
      // Now and then, the recovery from the crash crashes too.
      int againAt = random.nextInt(3) == 0 ? point + 1 + random.nextInt(4) : point;
      CrashingLedger ledger = faulty(it -> it == crashAt || it == againAt ? crash : Fault.NONE);
      assertEquals(
          expected,
          play(seed, ledger, false),
          "%s at the points %d and %d".formatted(crash, crashAt, againAt));
    }
  }

  private static CrashingLedger faulty(IntFunction<Fault> faults) {
    return new CrashingLedger(SHORT_RETENTION_MILLIS, faults);
  }

  private static Story play(long seed, CrashingLedger ledger, boolean replaysEveryStep) {
    WorkflowKit kit = new WorkflowKit(ledger, replaysEveryStep, MAX_EFFORT);
    RandomWorkflow workflow = new RandomWorkflow(seed, ledger);
    kit.handle(RandomWorkflow.KIND, workflow::handle);
    kit.submit(RandomWorkflow.task(RandomWorkflow.ROOT).id("t"));
    List<String> answers = signalAndCancel(kit, new SplittableRandom(seed));
    kit.runUntilIdle();
    assertEquals(List.of(), workflow.breaches);
    assertEquals(0, ledger.state().kinds().openTasks(), "open tasks");
    ledger.state().checkInvariants();
    return new Story(ledger.ends.stream().sorted().toList(), workflow.worked, answers);
  }

  /** Sends up to three signals and perhaps a cancel, in the middle of random minutes. */
  private static List<String> signalAndCancel(WorkflowKit kit, SplittableRandom random) {
    List<String> answers = new ArrayList<>();
    Instant next = kit.now().plusSeconds(30);
    int signals = random.nextInt(4);
    int calls = signals + random.nextInt(2);
    for (int i = 0; i < calls; i++) {
      next = next.plus(Duration.ofMinutes(1 + random.nextInt(RandomWorkflow.MAX_MINUTES / 2)));
      kit.runFor(Duration.between(kit.now(), next));
      String id = "signal-" + i;
      if (!isOpen(kit)) {
        answers.add("too late");
      } else if (i < signals) {
        answers.add(
            kit.queueSignal("t", RandomWorkflow.SIGNAL, id, Bytes.utf8(id).toArray())
                .status()
                .text());
      } else {
        answers.add(kit.cancel("t").status().text());
      }
    }
    return answers;
  }

  private static boolean isOpen(WorkflowKit kit) {
    try {
      return !kit.view("t").status().terminal();
    } catch (TasksException forgotten) {
      return false;
    }
  }
}
