package dev.mesh.cli.client;

import dev.mesh.client.ClientException;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.wire.WireException;

/** The exit codes of all commands. Scripts rely on these numbers. */
public final class ExitCode {
  public static final int DONE = 0;
  public static final int FAILED = 1;
  public static final int WRONG_USAGE = 2;

  /** No peer can be reached, or the peers reach no majority. */
  public static final int NO_QUORUM = 3;

  public static final int TIMED_OUT = 4;

  /** All tasks have ended, and some of them failed. */
  public static final int SOME_FAILED = 5;

  private ExitCode() {}

  /** Returns the exit code for a failure. */
  public static int of(Exception failure) {
    if (failure instanceof ClientException request) {
      return switch (request.reason()) {
        case INVALID -> WRONG_USAGE;
        case UNAVAILABLE -> NO_QUORUM;
        case TIMED_OUT -> TIMED_OUT;
        case NOT_FOUND, FAILED -> FAILED;
      };
    } else if (failure instanceof InvalidTaskException || failure instanceof WireException) {
      return WRONG_USAGE;
    }
    return failure instanceof CliException known ? known.exitCode() : FAILED;
  }
}
