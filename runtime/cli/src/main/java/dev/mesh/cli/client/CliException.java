package dev.mesh.cli.client;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/** Ends a command with a message for the user and an exit code from {@link ExitCode}. */
public class CliException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final int exitCode;

  public CliException(int exitCode, String message) {
    super(message);
    this.exitCode = exitCode;
  }

  public int exitCode() {
    return exitCode;
  }

  public static CliException wrongUsage(String message) {
    return new CliException(ExitCode.WRONG_USAGE, message);
  }

  public static CliException timedOut(String message) {
    return new CliException(ExitCode.TIMED_OUT, message);
  }

  /** Refuses the value of an option that is outside its bounds, as wrong usage of a command. */
  public static void checkRange(CommandSpec spec, String option, int value, int min, int max) {
    if (value < min || value > max) {
      throw new ParameterException(
          spec.commandLine(), "%s %d is not in %d to %d".formatted(option, value, min, max));
    }
  }
}
