package dev.mesh.cli.bench;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.failures.Failures;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/**
 * Measures the turns of {@link BenchLoop}s, in windows in which each workflow makes {@value
 * #WINDOW} turns.
 *
 * @param workflows how many run side by side
 * @param isBySignals whether each turn waits for a request; otherwise most turns sleep
 */
record LoopRun(Workflows mesh, List<ProcessHandle> processes, int workflows, boolean isBySignals) {
  static final int SHORT = 10;
  static final int WINDOW = 20;

  private static final int MAX_MINUTES = 30;

  /** Returns the cost of a turn early in a workflow. Each window has new workflows. */
  ProcessCost ofShort(int windows) {
    ProcessCost sum = ProcessCost.NONE;
    for (int window = 0; window < windows; window++) {
      sum = sum.plus(ofLong(SHORT, 1));
    }
    return sum.dividedBy(windows);
  }

  /** Returns the cost of a turn after so many steps. */
  ProcessCost ofLong(int earlier, int windows) {
    List<TaskHandle<Void>> loops =
        Stream.generate(() -> mesh.start(BenchLoop.KIND.task(earlier))).limit(workflows).toList();
    // The second run is the first that reads the earlier steps from the mesh.
    ask(loops, 2);
    ask(loops, 1);
    ProcessCost before = ProcessCost.of(processes);
    for (int turns = 0; turns < windows * WINDOW; turns += isBySignals ? 1 : WINDOW) {
      ask(loops, isBySignals ? 1 : WINDOW);
    }
    ProcessCost used = ProcessCost.of(processes).minus(before);
    ask(loops, 0);
    loops.forEach(TaskHandle::result);
    return used.dividedBy((long) workflows * windows * WINDOW);
  }

  private static void ask(List<TaskHandle<Void>> loops, int turns) {
    CompletableFuture<?>[] replies =
        loops.stream()
            .map(it -> it.requestAsync(BenchLoop.TURNS, turns, UUID.randomUUID().toString()))
            .map(it -> it.toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new);
    try {
      CompletableFuture.allOf(replies).get(MAX_MINUTES, TimeUnit.MINUTES);
    } catch (TimeoutException e) {
      throw CliException.timedOut(
          "the workflows have not replied within %d minutes; take fewer".formatted(MAX_MINUTES));
    } catch (ExecutionException | InterruptedException e) {
      throw new CliException(ExitCode.FAILED, "a workflow has failed: " + Failures.describe(e));
    }
  }
}
