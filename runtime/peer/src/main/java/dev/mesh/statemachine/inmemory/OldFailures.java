package dev.mesh.statemachine.inmemory;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.ReplicatedLogException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Lets applications catch a {@link ReplicatedLogException} under its deprecated name, too. */
final class OldFailures {
  private OldFailures() {}

  static <T> CompletionStage<T> underBothNames(CompletionStage<T> call) {
    return call.exceptionallyCompose(failure -> CompletableFuture.failedStage(renamed(failure)));
  }

  @SuppressWarnings("deprecation")
  private static Throwable renamed(Throwable failure) {
    if (Failures.unwrap(failure) instanceof ReplicatedLogException log) {
      Throwable both =
          new dev.mesh.persistence.replicated.ReplicatedLogException(
              log.reason(), log.getMessage());
      both.setStackTrace(log.getStackTrace());
      return both;
    }
    return failure;
  }
}
