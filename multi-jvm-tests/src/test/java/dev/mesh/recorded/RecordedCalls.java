package dev.mesh.recorded;

import dev.mesh.recorded.RecordedWorkflows.Registry;
import dev.mesh.recorded.RecordedWorkflows.Witness;
import dev.mesh.task.Task;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.OutcomeUnknown;
import dev.mesh.task.steps.RetryAfter;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;

/** The recorded workflows for the calls that release 0.5 has added. */
final class RecordedCalls {
  static final Duration BRIEF = Duration.ofMillis(100);
  private static final Duration LONG = Duration.ofHours(1);
  private static final Kind<String, String> REFRESH = kind("refresh");
  private static final ThreadLocal<String> USER = new ThreadLocal<>();

  private final Witness witness;

  RecordedCalls(Witness witness) {
    this.witness = witness;
  }

  void register(Registry registry) {
    registry.handle(kind("calls").retries(1).keepAlive(1), this::calls);
    registry.handle(kind("crashed"), this::crashed);
    registry.handle(REFRESH, (word, steps) -> end(steps, word));
    registry.handle(kind("winner"), (_, steps) -> winner(steps));
    registry.handle(kind("payout"), this::payout);
    registry.handle(kind("contexts"), (_, steps) -> contexts(steps));
  }

  static Kind<String, String> kind(String name) {
    return Kind.of(name, String.class, String.class).retries(0);
  }

  /** Waits once more, so that the last run takes all that it has seen from the history. */
  static String end(Steps steps, Object... seen) throws Exception {
    steps.signal("go");
    return Arrays.toString(seen);
  }

  private String calls(String unused, Steps steps) throws Exception {
    List<Object> seen =
        new ArrayList<>(List.of(steps.headers(), steps.now(), steps.uuid(), steps.random()));
    steps.warn("the stock is low");
    steps.giveUp(steps.start(step("needless")));
    seen.add(steps.step(step("once").atMostOnce()));
    Callable<String> failing =
        () -> {
          witness.work("final");
          throw new IOException("declined");
        };
    try {
      steps.step(Step.of("final", String.class, failing).finalFailure());
    } catch (IOException e) {
      seen.add(e);
    }
    Step.Resumable<String> busy =
        checkpoint -> {
          if (checkpoint.load(Boolean.class).isPresent()) {
            return "served";
          }
          checkpoint.save(true);
          throw new RetryAfter("too many requests", BRIEF);
        };
    seen.add(steps.step(Step.resumable("busy", String.class, busy).retries(1).backoff(LONG, LONG)));
    return end(steps, seen);
  }

  private String crashed(String unused, Steps steps) throws Exception {
    try {
      return steps.step(step("crash").atMostOnce());
    } catch (OutcomeUnknown e) {
      return end(steps, steps.step(step("ask")));
    }
  }

  private static String winner(Steps steps) throws Exception {
    try {
      return steps.run(REFRESH.task("second").key("shop").with(Task::singleton));
    } catch (TasksException.Superseded lost) {
      return steps.winner(REFRESH, lost.supersededBy());
    }
  }

  private String payout(String unused, Steps steps) throws Exception {
    String paid = steps.step(step("pay"));
    try {
      return end(steps, paid);
    } catch (Cancelled cancel) {
      steps.uncancellable(() -> {
        steps.signal("undo");
        steps.setKeyState(paid);
      });
      throw cancel;
    }
  }

  private static String contexts(Steps steps) throws Exception {
    steps.carry(USER);
    USER.set("ada");
    steps.step("switch", () -> USER.set("bob"));
    return end(steps, steps.step("query", String.class, USER::get));
  }

  private Step<String> step(String name) {
    return Step.of(
        name,
        String.class,
        () -> {
          witness.work(name);
          return name + " is done";
        });
  }
}
