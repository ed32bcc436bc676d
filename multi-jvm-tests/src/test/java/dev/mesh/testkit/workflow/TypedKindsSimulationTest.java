package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.Test;

/**
 * Runs random typed handlers on the real ledger. The oracle is a plain loop that counts tries, and
 * knows nothing of histories.
 */
class TypedKindsSimulationTest {
  private static final int SEEDS = 400;
  private static final List<Integer> RETRIES = List.of(0, 0, 1, 2, 3, 10, 100);

  private enum Form {
    STEP,
    BYTES,
    RESUMABLE,
    CHILD,
    SLEEP
  }

  /**
   * @param retries negative for those of the kind
   */
  private record Call(Form form, String name, int fails, int retries, boolean isCaught) {}

  /**
   * @param override the submitter's retries; negative for none
   * @param ownFailures how often the handler fails after its last call
   */
  private record Plan(
      List<Call> calls, int retries, int childRetries, int override, int ownFailures) {}

  /** How often the work of each call has run, and what the task has returned. */
  private record Story(List<Integer> tries, String result) {}

  static final class Declined extends Exception {
    private static final long serialVersionUID = 1L;
    final int tries;

    Declined(int tries) {
      super("declined");
      this.tries = tries;
    }
  }

  @Test
  void aTypedKindDoesWhatItsPolicySays() {
    for (int seed = 1; seed <= SEEDS * Integer.getInteger("mesh.sim.factor", 1); seed++) {
      Plan plan = plan(new SplittableRandom(seed));
      assertEquals(expected(plan), played(plan), "seed " + seed + ": " + plan);
    }
  }

  private static Plan plan(SplittableRandom random) {
    IntSupplier retries = () -> RETRIES.get(random.nextInt(RETRIES.size()));
    int ofKind = retries.getAsInt();
    IntSupplier fails =
        () -> random.nextBoolean() ? 0 : Math.max(0, ofKind - 1 + random.nextInt(4));
    List<Call> calls = new ArrayList<>();
    for (int left = random.nextInt(7); left > 0; left--) {
      calls.add(
          new Call(
              Programs.oneOf(Form.values(), random),
              Programs.oneOf(new String[] {"a", "a", "a.2", "b"}, random),
              fails.getAsInt(),
              random.nextInt(3) == 0 ? retries.getAsInt() : -1,
              random.nextInt(3) == 0));
    }
    return new Plan(
        calls,
        ofKind,
        retries.getAsInt(),
        random.nextInt(4) == 0 ? retries.getAsInt() : -1,
        fails.getAsInt());
  }

  // ---- the oracle

  private static Story expected(Plan plan) {
    int attemptsLeft = plan.override() < 0 ? plan.retries() : plan.override();
    List<Integer> tries = new ArrayList<>(Collections.nCopies(plan.calls().size(), 0));
    StringBuilder result = new StringBuilder();
    for (int i = 0; i < tries.size(); i++) {
      Call call = plan.calls().get(i);
      boolean isChild = call.form() == Form.CHILD;
      int own =
          1
              + (call.retries() >= 0
                  ? call.retries()
                  : isChild ? plan.childRetries() : plan.retries());
      if (call.form() == Form.SLEEP) {
        continue;
      } else if (call.fails() >= own && call.isCaught()) {
        tries.set(i, own);
        result.append("declined ").append(own).append(';');
        continue;
      }
      // Each further attempt of the task gives a step one more try, and a child none.
      int most = own + (isChild ? 0 : attemptsLeft);
      tries.set(i, Math.min(most, call.fails() + 1));
      if (call.fails() >= most) {
        return new Story(tries, "failed");
      }
      attemptsLeft -= Math.max(0, call.fails() + 1 - own);
      result
          .append(i)
          .append(call.form() == Form.RESUMABLE ? " from " + call.fails() : "")
          .append(';');
    }
    return new Story(tries, plan.ownFailures() > attemptsLeft ? "failed" : result.toString());
  }

  // ---- the play

  private static Story played(Plan plan) {
    Workflows workflows = WorkflowKit.create().workflows();
    List<Integer> tries = new ArrayList<>(Collections.nCopies(plan.calls().size(), 0));
    Kind<Integer, String> child = Kind.of("child", Integer.class, String.class);
    Kind<Void, String> parent = Kind.of("parent", Void.class, String.class);
    int[] ends = {0};
    workflows.handle(child.retries(plan.childRetries()), (i, steps) -> work(plan, tries, i));
    workflows.handle(
        parent.retries(plan.retries()),
        (none, steps) -> {
          StringBuilder result = new StringBuilder();
          for (int i = 0; i < tries.size(); i++) {
            try {
              result.append(call(plan, tries, i, child, steps));
            } catch (Declined e) {
              if (!plan.calls().get(i).isCaught()) {
                throw e;
              }
              result.append("declined ").append(e.tries).append(';');
              steps.step("gone-on", () -> {});
            }
          }
          if (++ends[0] <= plan.ownFailures()) {
            throw new IOException("not yet");
          }
          return result.toString();
        });
    TypedTask<String> task = parent.task(null);
    try {
      return new Story(
          tries,
          workflows.start(plan.override() < 0 ? task : task.retries(plan.override())).result());
    } catch (TasksException failed) {
      return new Story(tries, "failed");
    }
  }

  private static String work(Plan plan, List<Integer> tries, int i) throws Declined {
    tries.set(i, tries.get(i) + 1);
    if (tries.get(i) <= plan.calls().get(i).fails()) {
      throw new Declined(tries.get(i));
    }
    return "" + i;
  }

  private static String call(
      Plan plan, List<Integer> tries, int i, Kind<Integer, String> child, Steps steps)
      throws Exception {
    Call call = plan.calls().get(i);
    return switch (call.form()) {
      case SLEEP -> {
        steps.timer(call.name(), Duration.ofDays(1)).get();
        yield "";
      }
      case CHILD ->
          steps
                  .start(
                      call.name(),
                      call.retries() < 0 ? child.task(i) : child.task(i).retries(call.retries()))
                  .get()
              + ";";
      case STEP ->
          run(Step.of(call.name(), String.class, () -> work(plan, tries, i)), call, steps) + ";";
      case BYTES ->
          KitFixture.text(
                  run(
                      Step.of(
                          call.name(), byte[].class, () -> KitFixture.bytes(work(plan, tries, i))),
                      call,
                      steps))
              + ";";
      case RESUMABLE -> {
        Step.Resumable<String> work =
            checkpoint -> {
              int done = checkpoint.load(Integer.class).orElse(0);
              checkpoint.save(done + 1);
              return work(plan, tries, i) + " from " + done + ";";
            };
        yield run(Step.resumable(call.name(), String.class, work), call, steps);
      }
    };
  }

  private static <T> T run(Step<T> step, Call call, Steps steps) throws Exception {
    return steps.step(call.retries() < 0 ? step : step.retries(call.retries()));
  }
}
