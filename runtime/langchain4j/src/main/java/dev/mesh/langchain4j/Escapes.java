package dev.mesh.langchain4j;

import dev.langchain4j.observability.api.event.AiServiceEvent;
import dev.langchain4j.observability.api.listener.AiServiceListener;
import dev.mesh.langchain4j.provider.Causes;
import dev.mesh.protocols.MeshException;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.OutcomeUnknown;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.WrongVersion;
import dev.mesh.workflow.Steps;
import java.lang.reflect.UndeclaredThrowableException;
import java.util.concurrent.CancellationException;

/** Lets waits, cancels and their like escape from the {@code catch} blocks of LangChain4j. */
final class Escapes {
  private Escapes() {}

  /** Throws the cause of a failure that must reach the mesh, if there is one. */
  static void passOn(Throwable failure, Steps steps) {
    for (Throwable cause : Causes.of(failure)) {
      if (cause instanceof Error error) {
        throw error;
      } else if (cause instanceof Cancelled
          || cause instanceof WrongVersion
          || cause instanceof OutcomeUnknown) {
        throw (MeshException) cause;
      }
    }
    checkRunGoesOn(steps);
  }

  /** Throws if the run has ended or was stopped, as an empty chunk does without other effect. */
  static void checkRunGoesOn(Steps steps) {
    steps.emit(new byte[0]);
  }

  static boolean hasRunEnded(Steps steps) {
    try {
      checkRunGoesOn(steps);
      return false;
    } catch (Error | CancellationException ended) {
      return true;
    }
  }

  /** Waits for a step in a method of LangChain4j, which declares no exceptions. */
  static <T> T await(Pending<T> step) {
    try {
      return step.get();
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new UndeclaredThrowableException(e, e.getMessage());
    }
  }

  /** A listener that does not hear the errors for which the framework takes the end of a run. */
  record Listener<E extends AiServiceEvent>(AiServiceListener<E> own, Steps steps)
      implements AiServiceListener<E> {
    @Override
    public Class<E> getEventClass() {
      return own.getEventClass();
    }

    @Override
    public void onEvent(E event) {
      if (!hasRunEnded(steps)) {
        own.onEvent(event);
      }
    }
  }
}
