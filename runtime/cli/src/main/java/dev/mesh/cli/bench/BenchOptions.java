package dev.mesh.cli.bench;

import java.time.Duration;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The options of benchmarks that measure operations per second. */
final class BenchOptions {
  private static final int MAX_OUTSTANDING = 10_000;
  private static final int MAX_PAYLOAD = 100_000;
  private static final int MAX_SECONDS = 600;

  @Option(
      names = "--outstanding",
      paramLabel = "C",
      defaultValue = "1",
      description = "Number of concurrent operations, each from a separate writer (1).")
  int outstanding;

  @Option(
      names = "--payload",
      paramLabel = "BYTES",
      defaultValue = "256",
      description = "Size of each command or event (256).")
  int payload;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      defaultValue = "8",
      description = "How long to measure after the warm-up (8).")
  int seconds;

  @Option(names = "--json", description = "Print the results as a JSON object.")
  boolean json;

  /** Throws if a value is out of bounds. */
  void check(CommandSpec spec) {
    checkRange(spec, "--outstanding", outstanding, 1, MAX_OUTSTANDING);
    checkRange(spec, "--payload", payload, 0, MAX_PAYLOAD);
    checkRange(spec, "--seconds", seconds, 1, MAX_SECONDS);
  }

  Duration duration() {
    return Duration.ofSeconds(seconds);
  }

  static void checkRange(CommandSpec spec, String option, int value, int min, int max) {
    if (value < min || value > max) {
      throw new ParameterException(
          spec.commandLine(), "%s %d is not in %d to %d".formatted(option, value, min, max));
    }
  }
}
