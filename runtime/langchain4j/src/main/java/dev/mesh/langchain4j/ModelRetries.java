package dev.mesh.langchain4j;

import dev.langchain4j.exception.HttpException;
import dev.langchain4j.exception.InternalServerException;
import dev.langchain4j.exception.NonRetriableException;
import dev.langchain4j.exception.RateLimitException;
import dev.langchain4j.exception.RetriableException;
import dev.langchain4j.exception.TimeoutException;
import dev.langchain4j.exception.UnsupportedFeatureException;
import dev.langchain4j.model.chat.response.ChatResponse;
import dev.mesh.langchain4j.provider.Causes;
import dev.mesh.langchain4j.provider.ProviderClient;
import dev.mesh.langchain4j.provider.ProviderFailure;
import dev.mesh.task.steps.RetryAfter;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.KindHandler;
import dev.mesh.workflow.Steps;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;

/** The retries of a model's step. The handler gets the last failure with the provider's class. */
final class ModelRetries {
  private static final int RETRIES = 10;
  private static final Duration FIRST_PAUSE = Duration.ofMillis(500);
  private static final Duration LONGEST_PAUSE = Duration.ofMinutes(1);

  private ModelRetries() {}

  static byte[] run(Steps steps, String id, Step<byte[]> step) {
    Step<byte[]> retried =
        step.withDefaults(RETRIES, FIRST_PAUSE, LONGEST_PAUSE)
            .doNotRetry(
                NonRetriableException.class,
                HttpException.class,
                UnsupportedFeatureException.class,
                UnsupportedOperationException.class,
                IllegalArgumentException.class);
    if (!(steps instanceof KindHandler.Run run && run.waitsForFix())) {
      retried =
          retried.finalFailure(); // a quick retry of the task would not wait as the provider asks
    }
    try {
      return Escapes.await(steps.withId(id).start(retried));
    } catch (RetryAfter last) {
      for (Throwable it : last.getSuppressed()) {
        if (it instanceof HttpException stored) {
          HttpException answer = new HttpException(stored.statusCode(), stored.getMessage());
          answer.initCause(last); // the mesh finds the step's failure among the causes
          throw retriable(answer);
        }
      }
      throw last;
    }
  }

  /**
   * Calls the provider inside the step. Its client sees only the answers that it does not retry.
   */
  static ChatResponse tryOnce(Callable<ChatResponse> call) throws Exception {
    ProviderClient.IN_STEP.set(it -> it.isTemporary() || it.status() < 400 ? it : it.plain());
    try {
      return call.call();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw forStep(e.getCause() instanceof Exception cause ? cause : e);
    } catch (RuntimeException e) {
      throw forStep(e);
    } finally {
      ProviderClient.IN_STEP.remove();
    }
  }

  private static Exception forStep(Exception thrown) {
    Optional<ProviderFailure> known = Causes.find(thrown, ProviderFailure.class);
    Exception failure = known.isPresent() ? known.get().plain() : thrown;
    if (failure instanceof HttpException answer && ProviderFailure.isTemporary(answer)) {
      Optional<Duration> pause = known.flatMap(ProviderFailure::pause);
      if (pause.isEmpty()) {
        return retriable(answer);
      }
      RetryAfter later = new RetryAfter(known.get().getMessage(), pause.get());
      later.addSuppressed(answer);
      return later;
    }
    return failure instanceof IOException ? new RetriableException(failure) : failure;
  }

  private static RuntimeException retriable(HttpException answer) {
    return switch (answer.statusCode()) {
      case 408 -> new TimeoutException(answer);
      case 429 -> new RateLimitException(answer);
      default -> new InternalServerException(answer);
    };
  }
}
