package dev.mesh.langchain4j.release05;

import dev.mesh.langchain4j.provider.Causes;
import dev.mesh.protocols.MeshException;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.OutcomeUnknown;
import dev.mesh.task.steps.WrongVersion;
import dev.mesh.workflow.Steps;
import java.util.concurrent.CancellationException;
import java.util.stream.Stream;

/** Keeps LangChain4j from treating a wait, a cancel and their like as the failure of a tool. */
final class ControlFlow {

  /** Carries an {@link Error} past the streaming loop, which gives errors to {@code onError}. */
  static final class Shielded extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Shielded(Error error) {
      super(error.getMessage(), error, false, false);
    }
  }

  /** The mark of {@link #forHandler}. */
  private static final class ForHandler extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ForHandler() {
      super("this failure is kept from the model", null, false, false);
    }
  }

  private ControlFlow() {}

  /** Marks a failure that must reach the handler, past the model and {@code onError}. */
  static RuntimeException forHandler(RuntimeException failure) {
    failure.addSuppressed(new ForHandler());
    return failure;
  }

  /** Throws the cause of this failure that must reach the mesh, if there is one. */
  static void passOn(Throwable failure, Steps steps) {
    for (Throwable cause : Causes.of(failure)) {
      if (cause instanceof Error error) {
        throw error;
      } else if (cause instanceof Cancelled
          || cause instanceof WrongVersion
          || cause instanceof OutcomeUnknown) {
        throw (MeshException) cause;
      } else if (Stream.of(cause.getSuppressed()).anyMatch(ForHandler.class::isInstance)) {
        throw (RuntimeException) cause;
      }
    }
    checkRunGoesOn(steps);
  }

  /** Returns whether a failure only shows that the run has ended, as it does at a wait. */
  static boolean isEndOfRun(Throwable failure, Steps steps) {
    if (Causes.of(failure).stream().noneMatch(Error.class::isInstance)) {
      return false;
    }
    try {
      checkRunGoesOn(steps);
      return false;
    } catch (Error | CancellationException ended) {
      return true;
    }
  }

  /** Throws if the run has ended or was stopped, as an empty chunk does without other effect. */
  static void checkRunGoesOn(Steps steps) {
    steps.emit(new byte[0]);
  }
}
