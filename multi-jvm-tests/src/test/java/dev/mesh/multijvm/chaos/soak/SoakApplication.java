package dev.mesh.multijvm.chaos.soak;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.Mesh;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.testkit.MeshApplication;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The handlers at each peer. Each step records its run in the {@link Effects}, and returns the
 * run's fencing token. The result of a task is the list of these tokens.
 */
final class SoakApplication implements MeshApplication {
  /** The setting with the file of the effects. */
  static final String EFFECTS = "soak.effects";

  static final String PLAIN = "plain";
  static final String WORKFLOW = "workflow";
  static final String SIGNAL = "go";

  /** Long enough that most faults hit some step. */
  private static final long STEP_MILLIS = 400;

  @Override
  public void start(Mesh mesh) {
    Effects effects = new Effects(Path.of(mesh.system().settings().config().getString(EFFECTS)));
    mesh.tasks().handle(PLAIN, task -> result(work(effects, task, List.of()).toString()));
    mesh.tasks().handle(WORKFLOW, task -> result(workflow(effects, task)));
  }

  private static String workflow(Effects effects, TaskContext task) throws Exception {
    List<Long> seen = new ArrayList<>();
    step(effects, task, seen);
    step(effects, task, seen);
    task.sleep(Duration.ofSeconds(2));
    step(effects, task, seen);
    task.signal(SIGNAL);
    task.run(Task.of("echo", "child"));
    step(effects, task, seen);
    return Effects.join(seen);
  }

  private static void step(Effects effects, TaskContext task, List<Long> seen) throws Exception {
    seen.add(task.step("step-" + seen.size(), Long.class, () -> work(effects, task, seen)));
  }

  private static Long work(Effects effects, TaskContext task, List<Long> seen)
      throws IOException, InterruptedException {
    effects.add(task.id(), task.token(), seen);
    Thread.sleep(STEP_MILLIS);
    return task.token();
  }

  private static CompletionStage<byte[]> result(String text) {
    return CompletableFuture.completedStage(text.getBytes(UTF_8));
  }
}
