package dev.mesh.http.body;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.protocols.Bytes;
import dev.mesh.wire.JsonFields;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates JSON responses, including the error responses for failures. */
public final class JsonResponses {
  public static final String TYPE = "application/json";

  private static final Logger LOG = LoggerFactory.getLogger(JsonResponses.class);

  private JsonResponses() {}

  public static ObjectNode object() {
    return JsonNodeFactory.instance.objectNode();
  }

  public static Response ok(JsonNode json) {
    return json(200, json);
  }

  public static Response json(int status, JsonNode json) {
    return Response.of(status, TYPE, Bytes.wrap(JsonFields.compact(json)));
  }

  /**
   * Converts a failure to the problem that the client sees, and logs it if the peer is at fault.
   */
  public static Problem reported(Throwable failure) {
    Problem problem = Problem.of(failure);
    if (problem.status() == 500) {
      LOG.error("A request failed", problem);
    }
    return problem;
  }

  public static Response problem(Throwable failure) {
    Problem problem = reported(failure);
    return problem(problem, problem.json());
  }

  /** Returns the response for a problem whose JSON has further fields. */
  public static Response problem(Problem problem, ObjectNode json) {
    Response response = json(problem.status(), json);
    if (problem.status() == 401) {
      return response.withHeader("WWW-Authenticate", "Bearer");
    }
    return problem
        .retryAfterSeconds()
        .map(seconds -> response.withHeader("Retry-After", seconds.toString()))
        .orElse(response);
  }

  /** Adds the header {@code Mesh-Stale: true} if the response may be out of date. */
  public static Response markStale(boolean stale, Response response) {
    return stale ? response.withHeader("Mesh-Stale", "true") : response;
  }

  /** Says that a list goes on at {@code path}, by the header {@code Link} of RFC 8288. */
  public static Response withNextPage(Response response, String path) {
    return response.withHeader("Link", "<%s>; rel=\"next\"".formatted(path));
  }
}
