package dev.mesh.task.builtin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import dev.mesh.memory.Memory;
import dev.mesh.persistence.Failures;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.service.ExecSettings;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Runs a command such as {@code {"command": ["ls", "-l"]}}, without a shell, in the peer's working
 * folder and with an empty standard input. If the submitter has attached a file (see {@link
 * SentFile}), {@code {}} in the command stands for the file's path; without this placeholder, the
 * path is the last argument.
 *
 * <p>{@link ExecSettings} limits the programs, their environment and their running time.
 *
 * <p>While the command runs, operators see the end of both output streams, and the latest line of
 * its standard output is the progress of the task.
 *
 * <p>The result is {@code {"exitCode", "stdout", "stderr", "truncated"}}. It has at most {@value
 * #MAX_OUTPUT} characters of each stream, or fewer if they do not fit into a result. An exit code
 * other than 0 is a failure. When the task is cancelled or expires, its process and all child
 * processes are killed.
 */
final class ExecKind implements TaskHandler {
  static final int MAX_OUTPUT = 64 * 1024;

  private static final int MAX_ERROR_TEXT = 500;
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
    if (!payload.has("file")) {
      return run(context, command);
    }
    try (SentFile file = SentFile.fetch(payload.path("file"), memory)) {
      return run(context, withFile(command, file.path().toString()));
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

  private CompletionStage<byte[]> run(TaskContext context, List<String> command) throws Exception {
    Process process = start(command);
    try {
      process.getOutputStream().close();
      LatestLine latest = new LatestLine();
      Consumer<String> print = context::print;
      CompletableFuture<Output> stdout =
          read(process.getInputStream(), print.andThen(latest::append));
      CompletableFuture<Output> stderr = read(process.getErrorStream(), print);
      if (!awaitExit(process, () -> latest.takeIfNew().ifPresent(context::progress))) {
        throw new PermanentFailure(
            "'%s' was killed after %s; divide the work, or raise mesh.tasks.exec.timeout"
                .formatted(command.get(0), settings.timeout()));
      }
      int exitCode = process.exitValue();
      return CompletableFuture.completedFuture(
          result(
              command, exitCode, stdout.get(5, TimeUnit.SECONDS), stderr.get(5, TimeUnit.SECONDS)));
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

  private byte[] result(List<String> command, int exitCode, Output stdout, Output stderr) {
    if (exitCode != 0) {
      String said = stderr.text.strip();
      String brief =
          said.length() <= MAX_ERROR_TEXT ? said : said.substring(0, MAX_ERROR_TEXT) + "...";
      throw new IllegalStateException(
          "'"
              + String.join(" ", command)
              + "' ended with exit code "
              + exitCode
              + (brief.isEmpty() ? "" : ": " + brief));
    }
    for (int max = MAX_OUTPUT; ; max /= 2) {
      byte[] result = json(exitCode, stdout.atMost(max), stderr.atMost(max));
      if (result.length <= maxResult || max == 0) {
        return result;
      }
    }
  }

  private static byte[] json(int exitCode, Output stdout, Output stderr) {
    return Json.bytes(
        JsonNodeFactory.instance
            .objectNode()
            .put("exitCode", exitCode)
            .put("stdout", stdout.text)
            .put("stderr", stderr.text)
            .put("truncated", stdout.truncated || stderr.truncated));
  }

  /**
   * Reads a stream to its end, so that the process does not block, but keeps only the beginning.
   *
   * @param listener gets all text as it arrives
   */
  private static CompletableFuture<Output> read(InputStream stream, Consumer<String> listener) {
    return CompletableFuture.supplyAsync(
        () -> drain(stream, listener),
        reading -> {
          Thread reader = new Thread(reading, "mesh-exec-output");
          reader.setDaemon(true);
          reader.start();
        });
  }

  private static Output drain(InputStream stream, Consumer<String> listener) {
    StringBuilder kept = new StringBuilder();
    boolean truncated = false;
    char[] chunk = new char[8192];
    try (Reader text = new InputStreamReader(stream, StandardCharsets.UTF_8)) {
      for (int length = text.read(chunk); length >= 0; length = text.read(chunk)) {
        int room = Math.min(length, MAX_OUTPUT - kept.length());
        kept.append(chunk, 0, room);
        truncated |= room < length;
        listener.accept(new String(chunk, 0, length));
      }
    } catch (IOException e) {
      truncated = true; // the process was killed
    }
    return new Output(kept.toString(), truncated);
  }

  private record Output(String text, boolean truncated) {
    Output atMost(int length) {
      return text.length() <= length ? this : new Output(text.substring(0, length), true);
    }
  }
}
