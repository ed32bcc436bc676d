package dev.mesh.testkit.workflow;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.protocols.tasks.ledger.StepNames;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A workflow that a seed decides, with the outcomes of its steps. Each call has a path in the
 * program, which is its name and seeds its choices. A task's payload is the path of its part, and
 * its result is all that it has seen.
 */
final class RandomWorkflow {
  static final String KIND = "random";
  static final String ROOT = "r";
  static final String SIGNAL = "go";

  /** Waits take whole minutes up to this many, so the downtime of a crash decides no race. */
  static final int MAX_MINUTES = 10_000_000;

  private static final int DEPTH = 2;

  /** The failure that handlers catch. */
  private static final class Declined extends Exception {
    private static final long serialVersionUID = 1L;

    final int code;

    Declined(int code) {
      this.code = code;
    }
  }

  /** The steps whose work has run. */
  final Set<String> worked = new TreeSet<>();

  /**
   * The breaches of the law. A handler cannot throw them, because they would only fail its task.
   */
  final List<String> breaches = new ArrayList<>();

  /** What each task had seen when it last ran a step. */
  private final Map<String, List<String>> actedOn = new HashMap<>();

  private final long seed;
  private final CrashingLedger ledger;

  RandomWorkflow(long seed, CrashingLedger ledger) {
    this.seed = seed;
    this.ledger = ledger;
  }

  static Task task(String path) {
    return Task.of(KIND).payload(path).retries(3);
  }

  CompletionStage<byte[]> handle(TaskContext steps) throws Exception {
    return CompletableFuture.completedStage(new Run(steps).run().getBytes(UTF_8));
  }

  private SplittableRandom choices(String path) {
    return new SplittableRandom(
        path.chars().asLongStream().reduce(seed, (sum, it) -> sum * 1_000_003 + it));
  }

  private Duration pause(String path) {
    return Duration.ofMinutes(1 + choices(path + "/pause").nextInt(MAX_MINUTES));
  }

  private final class Run {
    private final TaskContext steps;
    private final String part;
    private final List<String> seen = new ArrayList<>();

    Run(TaskContext steps) {
      this.steps = steps;
      this.part = new String(steps.payload(), UTF_8);
    }

    String run() throws Exception {
      boolean isRoot = !part.contains(".");
      int depth = isRoot ? DEPTH : 0;
      int end = choices(part + "/end").nextInt(4);
      try {
        if (!isRoot) {
          steps.sleep(pause(part));
        }
        block(part, depth);
        if (end == 0 && part.equals(ROOT)) {
          steps.continueAsNew((ROOT + "2").getBytes(UTF_8));
        }
      } catch (Cancelled e) {
        see("cancelled");
        block(part + "x", depth / 2);
      }
      if (end == 0 && !isRoot) {
        throw new PermanentFailure(part + " gives up after " + seen);
      }
      return part + " " + seen;
    }

    private void see(Object outcome) {
      String text = outcome instanceof byte[] bytes ? new String(bytes, UTF_8) : "" + outcome;
      List<String> before = actedOn.getOrDefault(part, List.of());
      if (seen.size() < before.size() && !before.get(seen.size()).equals(text)) {
        breaches.add(
            "%s has acted on %s, and now sees %s after %s".formatted(part, before, text, seen));
      }
      seen.add(text);
    }

    private void block(String path, int depth) throws Exception {
      for (int i = choices(path + "/length").nextInt(depth == DEPTH ? 4 : 2); i >= 0; i--) {
        String call = path + "." + i;
        try {
          call(call, depth);
        } catch (Declined e) {
          branch(call, "declined " + e.code, depth);
        } catch (TasksException e) {
          branch(call, e.code(), depth);
        }
      }
    }

    /** Goes on with code that depends on an outcome. */
    private void branch(String path, Object outcome, int depth) throws Exception {
      see(outcome);
      if (depth > 0) {
        block(path + "b" + Math.floorMod(seen.get(seen.size() - 1).hashCode(), 10), depth - 1);
      }
    }

    private void call(String path, int depth) throws Exception {
      switch (choices(path).nextInt(depth == 0 ? 4 : 12)) {
        case 0 -> steps.sleep(pause(path));
        case 1 -> branch(path, steps.signal(SIGNAL, pause(path)).orElse(null), depth);
        case 2, 3, 4 -> see(steps.start(step(path)).get());
        case 5 -> see(steps.run(task(path)));
        case 6, 7 ->
            steps
                .all(List.of(work(path + ".a"), work(path + ".b"), work(path + ".c")))
                .forEach(this::see);
        case 8 -> race(path, work(path + ".a"), depth);
        case 9 -> {
          Pending<?> early = work(path + ".a");
          block(path + "m", depth - 1);
          race(path, early, depth);
        }
        case 10 -> steps.uncancellable(() -> block(path, depth - 1));
        default -> loop(path);
      }
    }

    private void loop(String path) throws Exception {
      for (int round = 0; round < 2 + seen.size() % 2; round++) {
        block(path + "r" + round, 0);
        steps.publish(seen.size());
      }
    }

    private void race(String path, Pending<?> one, int depth) throws Exception {
      List<Pending<?>> all =
          List.of(one, work(path + ".b"), steps.nextSignal(SIGNAL), steps.timer(path, pause(path)));
      Pending<?> first = steps.first(path, all);
      see("first " + all.indexOf(first));
      branch(path, first.get(), depth);
    }

    /** Starts a step or a child. */
    private Pending<?> work(String path) {
      return switch (choices(path + "/work").nextInt(5)) {
        case 0, 1 -> steps.start(path, task(path));
        case 2 -> steps.startDetached(path, task(path));
        default -> steps.start(step(path));
      };
    }

    private Step<String> step(String name) {
      int kind = choices(name + "/step").nextInt(8);
      Step<String> step = Step.of(name, String.class, () -> outcome(name, kind));
      return kind < 2 ? step.retries(1).backoff(pause(name), pause(name)) : step;
    }

    private String outcome(String name, int kind) throws Exception {
      worked.add(name);
      actedOn.put(part, List.copyOf(seen));
      if (ledger.stored.contains(name) || ledger.stored.contains(StepNames.FAILED + name)) {
        breaches.add("step %s has run again".formatted(name));
      }
      boolean isRetry = ledger.stored.contains(StepNames.START + StepNames.RETRY + name + ":1");
      if ((kind == 0 && !isRetry) || (kind >= 1 && kind <= 3)) {
        throw new Declined(kind);
      } else if (kind == 4 && ledger.running().tries().failures() == 0) {
        throw new IOException(name + " ends the first attempt");
      }
      return name;
    }
  }
}
