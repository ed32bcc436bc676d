package dev.mesh.cli.run;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Progress;
import dev.mesh.cli.client.TaskText;
import dev.mesh.cli.job.Job;
import dev.mesh.cli.job.UnhandledKinds;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Reply;
import dev.mesh.client.TaskCalls;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.json.NewTask;
import dev.mesh.wire.JsonFields;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Handles the outcomes of the tasks of {@code mesh run}. A task is counted as soon as it has ended,
 * which may halt the run. It is printed and logged when its turn has come.
 */
final class JobOutput implements Job.Listener {
  private final MeshClient client;
  private final Console console;
  private final boolean json;
  private final Tally tally;
  private final Optional<JobLog> log;
  private final ResultPrinter printer;
  private final Progress progress;
  private final UnhandledKinds unhandled;
  private final FailedInputs failed;
  private final FileSender files;
  private final OpenInputs inputs = new OpenInputs();

  /** Halts the job; its argument says whether to cancel the tasks. */
  private volatile Consumer<Boolean> halt = cancels -> {};

  /** Whether this process cancels the tasks, which then are neither reported nor logged. */
  private volatile boolean isCancelling;

  JobOutput(
      MeshClient client,
      ClientOptions mesh,
      String group,
      Tally tally,
      Optional<JobLog> log,
      boolean printsLines) {
    this.client = client;
    this.console = mesh.console();
    this.json = mesh.json();
    this.tally = tally;
    this.log = log;
    this.printer = new ResultPrinter(console, client, printsLines);
    this.progress = new Progress(console, tally.total());
    this.unhandled = new UnhandledKinds(console);
    this.failed = new FailedInputs(group);
    this.files = new FileSender(client);
  }

  /** Returns the console that shows the progress, which all messages of the run must use. */
  Console console() {
    return console;
  }

  OpenInputs inputs() {
    return inputs;
  }

  FileSender files() {
    return files;
  }

  /** Begins to follow a job, and shows the progress. */
  void start(Job job) {
    halt = job::halt;
    showProgress();
  }

  /** Remembers the input of a task until the task is reported. */
  void begins(Inputs.Input input) {
    inputs.add(
        NewTask.idOf(input.task()),
        new OpenInputs.Entry(
            input.number(),
            input.name(),
            log.isPresent() ? input.commandLine() : "",
            JsonFields.text(input.task(), "group")));
  }

  /** Reports no cancelled task from now on, because this process cancels the run. */
  void stop() {
    isCancelling = true;
  }

  @Override
  public void accepted(String id) {}

  @Override
  public void open(TaskView task) {
    unhandled.check(task);
    showProgress();
  }

  @Override
  public void refused(String id, String reason, JsonNode answer) {
    hasNotRun(id, answer, reason);
  }

  @Override
  public void lost(String id, String reason) {
    hasNotRun(id, Console.MAPPER.createObjectNode().put("id", id).put("error", reason), reason);
  }

  private void hasNotRun(String id, JsonNode answer, String reason) {
    if (json) {
      console.print(answer);
    }
    fail(id, inputs.remove(id), reason);
    files.ended(id, false);
    count(id, ExitCode.FAILED);
  }

  @Override
  public void arrived(TaskView task) {
    if (isDropped(task)) {
      return;
    }
    count(task.id(), exitCode(task));
    if (!json) {
      printer.fetch(task);
    }
  }

  private boolean isDropped(TaskView task) {
    return isCancelling && task.status() == TaskStatus.CANCELLED;
  }

  private static int exitCode(TaskView task) {
    return task.status() == TaskStatus.COMPLETED
        ? ExitCode.DONE
        : Math.max(ExitCode.FAILED, CommandResult.failure(task).exitCode().orElse(ExitCode.FAILED));
  }

  private void count(String id, int exitCode) {
    Optional<Halt> rule = tally.count(exitCode);
    if (rule.isPresent()) {
      boolean cancels = rule.get().cancels();
      halt(cancels);
      console.report(
          "mesh: task %s has %s, so --halt starts no more tasks%s"
              .formatted(
                  id,
                  exitCode == ExitCode.DONE ? "succeeded" : "failed",
                  cancels ? " and cancels the running ones" : ""));
    }
    showProgress();
  }

  private void halt(boolean cancels) {
    if (cancels) {
      stop();
    }
    halt.accept(cancels);
  }

  @Override
  public void ended(Reply<TaskView> answer) {
    TaskView task = answer.value();
    String id = task.id();
    OpenInputs.Entry input = inputs.remove(id);
    boolean hasFailed = task.status() == TaskStatus.FAILED;
    files.ended(id, !hasFailed); // only a failed task can be retried, and needs its file again
    if (isDropped(task)) {
      return;
    }
    Optional<String> failure = print(answer);
    failure.ifPresent(reason -> fail(id, input, reason));
    if (hasFailed) {
      failed.mayRetry(id, input.group());
    }
    if (json ? console.isClosed() : printer.hasLostOutput()) {
      halt(true);
    } else if (failure.isPresent() && task.status() == TaskStatus.COMPLETED) {
      tally.addFailure();
    } else {
      log.ifPresent(it -> it.write(input.number(), input.command(), timed(task), exitCode(task)));
    }
  }

  /** Returns why the task counts as failed. */
  private Optional<String> print(Reply<TaskView> answer) {
    TaskView task = answer.value();
    try {
      if (!json) {
        return printer.print(task);
      }
      printer.printJson(answer.json());
    } catch (ClientException e) {
      String reason = "its result cannot be read: " + e.getMessage();
      if (json) {
        console.print(Console.MAPPER.createObjectNode().put("id", task.id()).put("error", reason));
      }
      return Optional.of(reason);
    }
    return task.status() == TaskStatus.COMPLETED
        ? Optional.empty()
        : Optional.of(TaskText.reason(task));
  }

  private void fail(String id, OpenInputs.Entry input, String reason) {
    failed.add(input.name());
    if (!json) {
      console.report("mesh: task " + id + ": " + reason);
    }
  }

  /** Returns a task with its history, which a poll leaves out. */
  private TaskView timed(TaskView task) {
    try {
      return task.history().isEmpty()
          ? new TaskCalls(client).withReferences().await(task.id(), Duration.ofMillis(1)).value()
          : task;
    } catch (ClientException e) {
      return task; // a line without the times still keeps --resume from running the task again
    }
  }

  private void showProgress() {
    if (!isCancelling) {
      progress.update(tally.done(), tally.failed());
    }
  }

  /** Deletes the files that were sent for tasks that a halt has kept back. */
  void deleteUnusedFiles() {
    inputs.ids().forEach(id -> files.ended(id, true));
  }

  /**
   * Lists the failed inputs and says how to run them again; see {@link FailedInputs#hint}.
   *
   * @return the exit code of the run
   */
  int summarize(String command, Optional<String> selection) {
    if (tally.failed() > 0 && !json) {
      console.report("mesh: %d of %d failed:".formatted(tally.failed(), tally.done()));
      failed.listing().forEach(console::report);
      failed.hint(command, selection).ifPresent(hint -> console.report("mesh: " + hint));
    }
    return console.isClosed() ? Math.max(ExitCode.FAILED, tally.exitCode()) : tally.exitCode();
  }
}
