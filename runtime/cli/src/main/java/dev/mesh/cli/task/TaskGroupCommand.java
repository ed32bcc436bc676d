package dev.mesh.cli.task;

import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.client.Reply;
import dev.mesh.client.TaskCalls;
import dev.mesh.task.TaskGroup;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh group NAME}: counts, awaits or cancels the tasks of a group. */
@Command(
    name = "group",
    description = {
      "Print how many tasks of a group are open, and how the others have ended.",
      "Exit code 4: tasks were still open after --wait; 5: some have failed, expired or were cancelled."
    })
public final class TaskGroupCommand implements Callable<Integer> {

  @Mixin private ClientOptions mesh;

  @Parameters(
      paramLabel = "NAME",
      description = "The name of the group, as given to 'mesh submit --group'.")
  private String name;

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      description = "Wait up to this long until all tasks of the group have ended.")
  private Duration wait;

  @Option(names = "--cancel", description = "Cancel the tasks that have not ended.")
  private boolean cancel;

  @Override
  public Integer call() {
    TaskCalls tasks = mesh.tasks();
    Reply<TaskGroup> answer =
        cancel ? tasks.cancelGroup(name) : tasks.awaitGroup(name, Duration.ZERO);
    if (wait != null && answer.value().open() > 0) {
      answer = tasks.awaitGroup(name, wait);
    }
    TaskGroup group = answer.value();
    mesh.print(answer.json(), text(group));
    if (group.open() > 0) {
      return wait == null ? ExitCode.DONE : ExitCode.TIMED_OUT;
    }
    return group.isCompleted() || cancel ? ExitCode.DONE : ExitCode.SOME_FAILED;
  }

  private static String text(TaskGroup group) {
    return Stream.of(
            group.open() + " open",
            group.completed() + " completed",
            group.failed() + " failed",
            group.cancelled() + " cancelled",
            group.expired() + " expired")
        .filter(it -> !it.startsWith("0"))
        .collect(Collectors.joining(", "));
  }
}
