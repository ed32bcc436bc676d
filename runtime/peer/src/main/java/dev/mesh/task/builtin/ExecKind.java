package dev.mesh.task.builtin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import dev.mesh.memory.Memory;
import dev.mesh.persistence.Failures;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.service.ExecSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Runs a command such as {@code {"command": ["ls", "-l"]}}, without a shell, in the peer's working
 * folder and with an empty standard input. If the submitter has attached a file (see {@link
 * SentFile}), {@code {}} in the command stands for the file's path; without this placeholder, the
 * path is the last argument.
 *
 * <p>{@link ExecSettings} limits the programs, their environment and their running time.
 *
 * <p>{@link ExecOutput} makes the result. When the task is cancelled or expires, its process and
 * all child processes are killed.
 */
final class ExecKind implements TaskHandler {
  private static final long PROGRESS_MILLIS = 250;
  private static final String PLACEHOLDER = "{}";

  private final ExecSettings settings;
  private final int maxResult;
  private final Function<String, Memory> memory;

  /**
   * @param memory returns a namespace of the shared memory
   */
  ExecKind(ExecSettings settings, int maxResult, Function<String, Memory> memory) {
    this.settings = settings;
    this.maxResult = maxResult;
    this.memory = memory;
  }

  @Override
  public CompletionStage<byte[]> handle(TaskContext context) throws Exception {
    JsonNode payload = Json.object(context.payload()).orElseGet(MissingNode::getInstance);
    List<String> command = command(context, payload);
    ExecOutput output = new ExecOutput(context, payload.path("output"), maxResult, memory);
    if (!payload.has("file")) {
      return run(output, command);
    }
    try (SentFile file = SentFile.fetch(payload.path("file"), memory)) {
      return run(output, withFile(command, file.path().toString()));
    }
  }

  private static List<String> withFile(List<String> command, String path) {
    List<String> words = new ArrayList<>();
    command.forEach(word -> words.add(word.replace(PLACEHOLDER, path)));
    if (words.equals(command)) {
      words.add(path);
    }
    return words;
  }

  private CompletionStage<byte[]> run(ExecOutput output, List<String> command) throws Exception {
    Process process = start(command);
    try {
      process.getOutputStream().close();
      output.read(process.getInputStream(), process.getErrorStream());
      if (!awaitExit(process, output::reportProgress)) {
        throw new PermanentFailure(
            "'%s' was killed after %s; divide the work, or raise mesh.tasks.exec.timeout"
                .formatted(command.get(0), settings.timeout()));
      }
      return CompletableFuture.completedFuture(
          output.result(String.join(" ", command), process.exitValue(), false));
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  /**
   * Waits for the process, and reports its progress meanwhile. Returns false after the time-out.
   */
  private boolean awaitExit(Process process, Runnable reportProgress) throws InterruptedException {
    for (long left = settings.timeout().toMillis(); left > 0; left -= PROGRESS_MILLIS) {
      if (process.waitFor(Math.min(left, PROGRESS_MILLIS), TimeUnit.MILLISECONDS)) {
        return true;
      }
      reportProgress.run();
    }
    return false;
  }

  private static List<String> command(TaskContext context, JsonNode payload) {
    List<String> command = new ArrayList<>();
    payload.path("command").forEach(word -> command.add(word.asText()));
    if (command.isEmpty()) {
      throw new PermanentFailure(
          "the payload of an 'exec' is {\"command\": [\"program\", \"argument\", ...]}; not '"
              + Builtins.text(context)
              + "'");
    }
    return command;
  }

  private Process start(List<String> command) {
    if (!settings.isAllowed(command.get(0))) {
      throw new PermanentFailure(
          "this peer may run only %s; add '%s' to --allow-exec or mesh.tasks.exec.allow"
              .formatted(String.join(", ", settings.allowed()), command.get(0)));
    }
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().keySet().retainAll(settings.environment());
    try {
      return builder.start();
    } catch (IOException e) {
      String why = Failures.describe(e).replaceAll("^.* error=\\d+, ", "");
      throw new PermanentFailure("cannot run '" + command.get(0) + "': " + why);
    }
  }
}
