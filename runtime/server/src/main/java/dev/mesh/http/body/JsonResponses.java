package dev.mesh.http.body;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.persistence.Errors;
import dev.mesh.persistence.Failures;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.scaladsl.model.EntityStreamException;
import org.apache.pekko.http.scaladsl.model.EntityStreamSizeException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates JSON responses, including the error responses for failures. */
public final class JsonResponses {
  private static final Logger LOG = LoggerFactory.getLogger(JsonResponses.class);

  private JsonResponses() {}

  /**
   * Returns the response of {@code call}, or an error response if the call fails. The stage never
   * fails.
   */
  public static CompletionStage<HttpResponse> of(Supplier<CompletionStage<HttpResponse>> call) {
    CompletionStage<HttpResponse> response;
    try {
      response = Errors.contain(call);
    } catch (RuntimeException e) {
      response = CompletableFuture.failedFuture(e);
    }
    return response.exceptionally(failure -> problem(Problem.of(withBodySize(failure))));
  }

  public static ObjectNode object() {
    return JsonNodeFactory.instance.objectNode();
  }

  public static HttpResponse json(int status, JsonNode json) {
    return HttpResponse.create()
        .withStatus(StatusCodes.get(status))
        .withEntity(HttpEntities.create(ContentTypes.APPLICATION_JSON, Json.bytes(json)));
  }

  public static HttpResponse problem(Problem problem) {
    if (problem.status() == StatusCodes.INTERNAL_SERVER_ERROR.intValue()) {
      LOG.error("A request failed", problem);
    }
    HttpResponse response = json(problem.status(), problem.json());
    if (problem.status() == StatusCodes.UNAUTHORIZED.intValue()) {
      return response.addHeader(RawHeader.create("WWW-Authenticate", "Bearer"));
    }
    return problem
        .retryAfterSeconds()
        .map(seconds -> response.addHeader(RawHeader.create("Retry-After", seconds.toString())))
        .orElse(response);
  }

  /** Adds the header {@code Mesh-Stale: true} if the response may be out of date. */
  public static HttpResponse markStale(boolean stale, HttpResponse response) {
    return stale ? response.addHeader(RawHeader.create("Mesh-Stale", "true")) : response;
  }

  private static Throwable withBodySize(Throwable failure) {
    Throwable cause = Failures.unwrap(failure);
    return cause instanceof EntityStreamSizeException || cause instanceof EntityStreamException
        ? new Problem(
            413,
            "too-large",
            "the body is longer than mesh.http.max-body allows; send less at once")
        : failure;
  }
}
