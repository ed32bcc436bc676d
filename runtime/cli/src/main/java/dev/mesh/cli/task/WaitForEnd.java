package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.TaskText;
import dev.mesh.cli.job.UnhandledKinds;
import dev.mesh.client.Reply;
import dev.mesh.client.TaskCalls;
import dev.mesh.persistence.Durations;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import java.time.Duration;
import java.util.List;

/** Waits until tasks have ended. */
final class WaitForEnd {

  /** The first wait, after which the user learns if no peer can run the task. */
  private static final Duration FIRST_POLL = Duration.ofMillis(500);

  private WaitForEnd() {}

  /**
   * Waits until the task has ended or {@code wait} has elapsed. Then prints the task and returns
   * the exit code.
   */
  static int awaitAndPrint(ClientOptions mesh, String id, Duration wait) {
    long start = System.nanoTime();
    TaskCalls tasks = mesh.tasks();
    Reply<TaskView> task = tasks.await(id, Durations.min(wait, FIRST_POLL));
    if (!task.value().status().terminal() && wait.compareTo(Duration.ZERO) > 0) {
      new UnhandledKinds(mesh.console()).check(task.value());
      task = tasks.await(id, wait.minusNanos(System.nanoTime() - start));
      task = task.value().status().terminal() ? task : tasks.get(id); // with the payload and times
    }
    return printOutcome(mesh, task);
  }

  /** Submits a task, and goes on like {@link #awaitAndPrint}. A quick task takes one request. */
  static int submitAndPrint(ClientOptions mesh, JsonNode task, Duration wait) {
    long start = System.nanoTime();
    Reply<TaskView> answer = mesh.tasks().submit(task, Durations.min(wait, FIRST_POLL));
    TaskView view = answer.value();
    return view.status().terminal() && !view.history().isEmpty()
        ? printOutcome(mesh, answer)
        : awaitAndPrint(mesh, view.id(), wait.minusNanos(System.nanoTime() - start));
  }

  private static int printOutcome(ClientOptions mesh, Reply<TaskView> task) {
    // A task without entries is spared the request for its history.
    boolean hasEntries = !task.value().output().steps().isEmpty();
    TaskText.print(mesh, task, hasEntries ? UnfinishedSteps.of(mesh, task.value()) : List.of());
    TaskStatus status = task.value().status();
    if (!status.terminal()) {
      mesh.console().report("mesh: task %s has not ended yet".formatted(task.value().id()));
      return ExitCode.TIMED_OUT;
    }
    return status == TaskStatus.COMPLETED ? ExitCode.DONE : ExitCode.FAILED;
  }
}
