package dev.mesh.cli.demo;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Reads the peers' execution logs. Each line is one start of a handler: task id, attempt, token and
 * time.
 */
final class ExecutionLogs {
  private ExecutionLogs() {}

  /** Returns how many tasks were started more than once, counting the starts on all peers. */
  static long runMoreThanOnce(List<Path> logs) {
    return starts(logs).values().stream().filter(count -> count > 1).count();
  }

  /** Returns how often each task was started, by its id. */
  static Map<String, Integer> starts(List<Path> logs) {
    Map<String, Integer> starts = new HashMap<>();
    for (Path log : logs) {
      try (Stream<String> lines = Files.lines(log)) {
        lines
            .filter(line -> !line.isBlank())
            .forEach(line -> starts.merge(line.split(" ", 2)[0], 1, Integer::sum));
      } catch (IOException e) {
        throw new UncheckedIOException("cannot read the execution log " + log, e);
      }
    }
    return starts;
  }
}
