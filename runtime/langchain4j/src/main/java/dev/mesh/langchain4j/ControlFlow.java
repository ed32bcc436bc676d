package dev.mesh.langchain4j;

import dev.mesh.protocols.MeshException;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.WrongVersion;
import dev.mesh.workflow.Steps;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Keeps LangChain4j from treating a wait, a cancel or a wrong version as a failure. */
final class ControlFlow {
  private static final int MAX_CAUSES = 20;

  /** Carries an {@link Error} past the streaming loop, which gives errors to {@code onError}. */
  static final class Shielded extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Shielded(Error error) {
      super(error.getMessage(), error, false, false);
    }
  }

  private ControlFlow() {}

  /** Throws the cause of this failure that must reach the mesh, if there is one. */
  static void passOn(Throwable failure, Steps steps) {
    for (Throwable cause : causesOf(failure)) {
      if (cause instanceof Error error) {
        throw error;
      } else if (cause instanceof Cancelled || cause instanceof WrongVersion) {
        throw (MeshException) cause;
      }
    }
    checkRunGoesOn(steps);
  }

  /** Throws if the run has ended or was stopped, as an empty chunk does without other effect. */
  static void checkRunGoesOn(Steps steps) {
    steps.emit(new byte[0]);
  }

  /** Returns a failure and its causes, from the outermost on. */
  static List<Throwable> causesOf(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CAUSES)
        .toList();
  }
}
