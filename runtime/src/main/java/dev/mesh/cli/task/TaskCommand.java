package dev.mesh.cli.task;

import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.DurationConverter;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.client.Urls;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh task ID}: shows one task. */
@Command(
    name = "task",
    mixinStandardHelpOptions = true,
    description = "Show a task, its history and its result.")
public final class TaskCommand implements Callable<Integer> {
  @Mixin private ClientOptions mesh;

  @Parameters(paramLabel = "ID", description = "The task's id.")
  private String id;

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description =
          "Wait this long for the task to end. Exit code 0: completed, 1: failed, cancelled or"
              + " expired, 4: not ended yet.")
  private Duration wait;

  @Override
  public Integer call() {
    if (wait != null) {
      return WaitForEnd.awaitAndPrint(mesh, id, wait);
    }
    WaitForEnd.print(mesh, mesh.client().get("/v1/tasks/" + Urls.encode(id)));
    return ExitCode.DONE;
  }
}
