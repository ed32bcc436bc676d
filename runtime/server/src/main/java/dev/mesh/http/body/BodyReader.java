package dev.mesh.http.body;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.http.api.Problem;
import dev.mesh.persistence.Failures;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.util.ByteString;

/**
 * Reads request bodies into memory.
 *
 * @param maxBytes the maximum size of a body; a request with a larger body is answered with status
 *     413
 */
public record BodyReader(long maxBytes, ActorSystem system) {
  private static final long TIMEOUT_MILLIS = 30_000;

  public CompletionStage<ByteString> read(HttpRequest request) {
    return request
        .entity()
        .toStrict(TIMEOUT_MILLIS, maxBytes, system)
        .thenApply(HttpEntity.Strict::getData)
        .exceptionallyCompose(
            failure ->
                CompletableFuture.failedStage(
                    Failures.unwrap(failure) instanceof TimeoutException
                        ? new Problem(
                            408, "timeout", "the body did not arrive in time; send it again")
                        : failure));
  }

  /** Reads a body that must be JSON. */
  public CompletionStage<JsonNode> readJson(HttpRequest request) {
    return read(request).thenApply(body -> Json.readTree(body.toArray()));
  }
}
