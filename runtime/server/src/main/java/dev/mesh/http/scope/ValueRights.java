package dev.mesh.http.scope;

import dev.mesh.http.access.Caller;
import dev.mesh.http.api.Problem;
import dev.mesh.memory.Consistency;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.values.LargeValues;
import dev.mesh.served.ServedPeer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Decides which large values a scoped token may read or refer to. A ledger stores each value once,
 * under a name that follows from the content, so knowing a name proves nothing. The token must have
 * uploaded the value lately, or the task at hand must have it. Any other value is refused as if the
 * mesh did not have it. Thread-safe.
 */
public record ValueRights(ServedPeer mesh) {
  private static final String UPLOADS = "mesh.uploads";
  private static final CompletionStage<Void> ALLOWED = CompletableFuture.completedStage(null);

  /** Records an upload for as long as the ledger waits for its task. */
  public CompletionStage<?> uploaded(Caller caller, LargeValue value) {
    return caller.scope().isEmpty()
        ? ALLOWED
        : mesh.memory(UPLOADS)
            .put(keyOf(caller, value), new byte[0], Duration.ofMillis(LargeValues.UPLOAD_MILLIS));
  }

  /** Checks the read of a value through a task that the caller reaches. */
  public CompletionStage<?> checkRead(Caller caller, String id, LargeValue value) {
    return caller.scope().isEmpty()
        ? ALLOWED
        : mesh.values()
            .findValue(id, value)
            .handle((found, failure) -> Optional.ofNullable(failure))
            .thenCompose(
                refusal -> refusal.isEmpty() ? ALLOWED : checkUpload(caller, value, refusal.get()));
  }

  /** Checks a payload, a result or a signal for a task that the caller reaches. */
  public CompletionStage<?> checkUse(Caller caller, String id, Bytes content) {
    Optional<LargeValue> value = caller.scope().flatMap(any -> LargeValue.referredBy(content));
    return value.isEmpty()
        ? ALLOWED
        : checkRead(caller, id, value.get())
            .exceptionally(failure -> {
              Problem problem = Problem.of(failure);
              throw problem.isAboutAbsence()
                  ? Problem.invalid(LargeValues.whyMissing(value.get()))
                  : problem;
            });
  }

  private CompletionStage<Void> checkUpload(Caller caller, LargeValue value, Throwable refusal) {
    return mesh.memory(UPLOADS)
        .get(keyOf(caller, value), Consistency.LINEARIZABLE)
        .thenCompose(
            upload -> upload.isPresent() ? ALLOWED : CompletableFuture.failedStage(refusal));
  }

  private static String keyOf(Caller caller, LargeValue value) {
    return caller.tokenHash().orElseThrow() + "/" + value.name();
  }
}
