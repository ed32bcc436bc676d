package dev.mesh.cli.bench;

import static dev.mesh.cli.client.CliException.checkRange;

import dev.mesh.cli.bench.load.SteadyRun;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The options of benchmarks that measure operations per second. */
final class BenchOptions {
  static final int MAX_PAYLOAD = 100_000;

  private static final int MAX_OUTSTANDING = 10_000;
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

  @Option(
      names = "--warm-up",
      paramLabel = "DURATION",
      description =
          "How long to warm up, 10s to 10m (until the results stop improving; at most 2m, or 30s"
              + " over HTTP).")
  Optional<Duration> warmUp = Optional.empty();

  @Option(names = "--json", description = "Print the results as a JSON object.")
  boolean json;

  /** Throws if a value is out of bounds. */
  void check(CommandSpec spec) {
    checkRange(spec, "--outstanding", outstanding, 1, MAX_OUTSTANDING);
    checkRange(spec, "--payload", payload, 0, MAX_PAYLOAD);
    checkRange(spec, "--seconds", seconds, 1, MAX_SECONDS);
    Duration chosen = warmUp.orElse(SteadyRun.FIRST);
    if (chosen.compareTo(SteadyRun.FIRST) < 0
        || chosen.compareTo(Duration.ofSeconds(MAX_SECONDS)) > 0) {
      throw new ParameterException(
          spec.commandLine(),
          "--warm-up %s is not in 10s to 10m"
              .formatted(spec.findOption("--warm-up").stringValues().get(0)));
    }
  }

  /** Returns the bounds of the warm-up: the user's duration, or else up to {@code max}. */
  SteadyRun.Bounds warmUp(Duration max) {
    return new SteadyRun.Bounds(warmUp.orElse(SteadyRun.FIRST), warmUp.orElse(max));
  }

  Duration duration() {
    return Duration.ofSeconds(seconds);
  }
}
