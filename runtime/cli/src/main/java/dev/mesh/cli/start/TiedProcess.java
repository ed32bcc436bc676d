package dev.mesh.cli.start;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * A helper process that does not outlive this process, even after {@code kill -9}. It gets none of
 * the user's settings from the environment, and Linux kills it first if memory runs out.
 */
final class TiedProcess implements AutoCloseable {
  private static final Duration KILL_TIMEOUT = Duration.ofSeconds(2);
  private static final String KEPT_VARIABLES = "PATH|LANG|LC_.*|LD_LIBRARY_PATH";

  /**
   * Kills the command when standard input ends. Other signals are ignored, because a JVM would
   * answer them by writing its archive for seconds.
   */
  private static final String GUARD =
      """
      trap '' HUP INT TERM
      { echo 1000 >/proc/self/oom_score_adj; } 2>/dev/null
      exec 3<&0
      "$@" </dev/null 3<&- &
      command=$!
      { read -r line <&3; kill -9 $command; } &
      guard=$!
      wait $command
      code=$?
      kill -9 $guard 2>/dev/null
      wait
      exit $code
      """;

  private final Process shell;

  /** Starts {@code command} in {@code folder}, and appends its output to {@code log}. */
  TiedProcess(List<String> command, Path folder, Path log) throws IOException {
    List<String> line = new ArrayList<>(List.of("/bin/sh", "-c", GUARD, "sh"));
    line.addAll(command);
    ProcessBuilder builder =
        new ProcessBuilder(line)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    builder.environment().keySet().removeIf(name -> !name.matches(KEPT_VARIABLES));
    shell = builder.start();
  }

  /** Returns whether the command has ended with one of the exit codes within {@code limit}. */
  boolean endsWithin(Duration limit, Set<Integer> codes) throws InterruptedException {
    return shell.waitFor(limit) && codes.contains(shell.exitValue());
  }

  /** Kills the command, and waits briefly for its end. */
  @Override
  public void close() throws IOException {
    shell.getOutputStream().close();
    try {
      shell.waitFor(KILL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
