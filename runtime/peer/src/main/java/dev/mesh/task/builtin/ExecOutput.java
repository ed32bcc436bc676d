package dev.mesh.task.builtin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.mesh.memory.Memory;
import dev.mesh.task.TaskContext;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The output of one command, and the result or failure made from that output.
 *
 * <p>While the command runs, operators see the end of both output streams, and the latest line of
 * its standard output is the progress of the task.
 *
 * <p>The result is {@code {"exitCode", "stdout", "stderr", "truncated"}}. It has at most {@value
 * #MAX_OUTPUT} characters of each stream, or fewer if they do not fit into a result. An exit code
 * other than 0 is a failure.
 */
final class ExecOutput {
  static final int MAX_OUTPUT = 64 * 1024;

  private static final int MAX_ERROR_TEXT = 500;

  private final TaskContext context;
  private final int maxResult;
  private final LatestLine latest = new LatestLine();
  private CompletableFuture<Output> stdout;
  private CompletableFuture<Output> stderr;

  /**
   * @param wanted the payload's field {@code output}, or a missing node
   * @param memory returns a namespace of the shared memory
   */
  ExecOutput(TaskContext context, JsonNode wanted, int maxResult, Function<String, Memory> memory) {
    this.context = context;
    this.maxResult = maxResult;
  }

  /** Starts to read the streams of the command. */
  void read(InputStream out, InputStream err) {
    Consumer<String> print = context::print;
    stdout = read(out, print.andThen(latest::append));
    stderr = read(err, print);
  }

  void reportProgress() {
    latest.takeIfNew().ifPresent(context::progress);
  }

  /**
   * Returns the result of a command that has exited, or throws its failure.
   *
   * @param command the command as text, for messages
   * @param lackedFolder whether this peer lacks the folder that the task has asked for
   */
  byte[] result(String command, int exitCode, boolean lackedFolder) throws Exception {
    Output stdout = this.stdout.get(5, TimeUnit.SECONDS);
    Output stderr = this.stderr.get(5, TimeUnit.SECONDS);
    if (exitCode != 0) {
      String said = stderr.text.strip();
      String brief =
          said.length() <= MAX_ERROR_TEXT ? said : said.substring(0, MAX_ERROR_TEXT) + "...";
      throw new IllegalStateException(
          "'"
              + command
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
