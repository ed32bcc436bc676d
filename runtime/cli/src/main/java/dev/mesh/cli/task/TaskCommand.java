package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.TaskText;
import dev.mesh.client.ClientException;
import dev.mesh.client.Reply;
import dev.mesh.client.TaskCalls;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.wire.JsonFields;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh task ID}: shows one task. */
@Command(
    name = "task",
    description =
        "Show a task with its payload, times, history and result. For a running task, show the output so far.")
public final class TaskCommand implements Callable<Integer> {
  @Mixin private ClientOptions mesh;

  @Parameters(paramLabel = "ID", description = "The task's id.")
  private String id;

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      description =
          "Wait this long for the task to end. Exit code 0: completed, 1: failed, cancelled or"
              + " expired, 4: not ended yet.")
  private Duration wait;

  @Option(
      names = "--why",
      description =
          "Say in one line why the task waits, where it runs, or how it has ended. The workers' bids follow on standard error.")
  private boolean why;

  @Option(names = "--payload", description = "Print only the bytes of the payload.")
  private boolean payload;

  @Option(
      names = "--result",
      description = "Print only the bytes of the result. Exit codes as for --wait.")
  private boolean result;

  @Override
  public Integer call() {
    if ((payload || result) && (why || mesh.json() || (payload && (result || wait != null)))) {
      throw CliException.wrongUsage(
          "--payload and --result print only bytes; give one of them alone, or --result with --wait");
    } else if (payload || result) {
      mesh.values().printBytes(id, payload ? readPayload() : awaitResult());
      return mesh.console().isClosed() ? ExitCode.FAILED : ExitCode.DONE;
    } else if (wait != null && why) {
      throw CliException.wrongUsage("--why does not wait; leave out --why or --wait");
    } else if (wait != null) {
      return WaitForEnd.awaitAndPrint(mesh, id, wait);
    }
    TaskCalls tasks = mesh.tasks();
    Reply<TaskView> task = tasks.get(id);
    if (why) {
      WhyText.print(mesh, task);
      return ExitCode.DONE;
    } else if (task.value().status() == TaskStatus.RUNNING) {
      try {
        ((ObjectNode) task.json()).put("output", tasks.handler(id).output());
      } catch (ClientException e) {
        mesh.console().report("mesh: the task's output is not available: " + e.getMessage());
      }
    }
    TaskText.print(mesh, task, UnfinishedSteps.of(mesh, task.value()));
    return ExitCode.DONE;
  }

  private Bytes readPayload() {
    JsonNode task = mesh.tasks().get(id).json();
    if (task.path("payloadDropped").asBoolean()) {
      throw new CliException(
          ExitCode.FAILED, "the payload of task %s is no longer kept".formatted(id));
    }
    return JsonFields.bytes(task, "payload").orElse(Bytes.EMPTY);
  }

  private Bytes awaitResult() {
    TaskView task = mesh.tasks().await(id, wait == null ? Duration.ZERO : wait).value();
    if (task.status() != TaskStatus.COMPLETED) {
      throw new CliException(
          task.status().terminal() ? ExitCode.FAILED : ExitCode.TIMED_OUT,
          "task %s has no result: %s".formatted(id, TaskText.explain(mesh, task)));
    }
    return task.result().orElse(Bytes.EMPTY);
  }
}
