package dev.mesh.langchain4j.release05;

import dev.langchain4j.exception.HttpException;
import dev.langchain4j.exception.NonRetriableException;
import dev.langchain4j.exception.RateLimitException;
import dev.langchain4j.exception.RetriableException;
import dev.langchain4j.internal.ExceptionMapper;
import dev.mesh.langchain4j.provider.Causes;
import dev.mesh.langchain4j.provider.ProviderFailure;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.steps.RetryAfter;
import java.time.Duration;
import java.util.Optional;

/** The failures of a model, as its step throws them and as the handler gets them. */
final class ModelFailures {
  private ModelFailures() {}

  /** Returns the exception that makes a step retry this failure, or give up. */
  static RuntimeException forStep(Throwable failure) {
    for (Throwable cause : Causes.of(failure)) {
      if (cause instanceof ProviderFailure known) {
        return forStep(known.getMessage(), known.status(), known.isTemporary(), known.pause());
      }
    }
    String hint =
        failure instanceof RateLimitException
            ? "; to wait as the provider asks, give the model DurableAgents.httpClient()"
            : "";
    return forStep(
        ProviderFailure.describe(failure) + hint,
        ProviderFailure.statusOf(failure),
        ProviderFailure.isTemporary(failure),
        Optional.empty());
  }

  private static RuntimeException forStep(
      String message, int status, boolean isTemporary, Optional<Duration> pause) {
    RuntimeException failure;
    if (isTemporary) {
      failure =
          pause.isPresent()
              ? new RetryAfter(message, pause.get())
              : new RetriableException(message);
    } else {
      failure = new PermanentFailure(message);
    }
    failure.addSuppressed(new HttpException(status, "the status of the answer, or 0 without one"));
    return failure;
  }

  /**
   * Returns LangChain4j's own exception for the last failure of a step. That failure stays among
   * the causes, so that the mesh knows it to be final.
   */
  static RuntimeException forCaller(RuntimeException ofStep) {
    for (Throwable it : ofStep.getSuppressed()) {
      if (it instanceof HttpException mark && mark.statusCode() > 0) {
        HttpException answer = new HttpException(mark.statusCode(), ofStep.getMessage());
        RuntimeException mapped = ExceptionMapper.DEFAULT.mapException(answer);
        answer.initCause(ofStep); // the mapper looks only at the innermost cause
        return mapped;
      } else if (it instanceof HttpException && ofStep instanceof PermanentFailure) {
        return new NonRetriableException(ofStep.getMessage(), ofStep);
      }
    }
    return ofStep;
  }
}
