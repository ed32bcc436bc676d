package dev.mesh.http.access;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.BodyReader;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonFields;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.memory.Consistency;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/** The routes below {@code /v1/tokens}: make, list and revoke tokens. */
public final class TokenRoutes extends AllDirectives {
  private final Tokens tokens;
  private final BodyReader bodies;

  public TokenRoutes(Tokens tokens, BodyReader bodies) {
    this.tokens = tokens;
    this.bodies = bodies;
  }

  public Route route() {
    return concat(
        pathEnd(
            () ->
                concat(
                    get(() -> answer(this::list)),
                    post(
                        () ->
                            extractRequest(
                                request ->
                                    answer(
                                        () -> bodies.readJson(request).thenCompose(this::add)))))),
        path(PathMatchers.segment(), name -> delete(() -> answer(() -> revoke(name)))));
  }

  private Route answer(Supplier<CompletionStage<HttpResponse>> call) {
    return completeWithFuture(JsonResponses.of(call));
  }

  private CompletionStage<HttpResponse> add(JsonNode json) {
    Json.refuseUnknownFields("a token", json, Set.of("name", "role"));
    String name =
        JsonFields.text(json, "name").orElseThrow(() -> Problem.missing("name", "\"reviewer\""));
    Role role = JsonFields.text(json, "role").map(Role::parse).orElse(Role.WORK);
    return tokens
        .add(name, role)
        .thenApply(token -> JsonResponses.json(201, write(name, role).put("token", token)));
  }

  private CompletionStage<HttpResponse> list() {
    return tokens
        .list(Consistency.LINEARIZABLE)
        .thenApply(
            all -> {
              ArrayNode json = JsonNodeFactory.instance.arrayNode();
              all.forEach(it -> json.add(write(it.name(), it.role()).put("created", it.created())));
              return JsonResponses.json(200, json);
            });
  }

  private CompletionStage<HttpResponse> revoke(String name) {
    return tokens
        .revoke(name)
        .thenApply(
            existed -> {
              if (!existed) {
                throw new Problem(
                    404,
                    "not-found",
                    "there is no token '%s'; 'mesh token list' shows the names".formatted(name));
              }
              String message =
                  "token '%s' is revoked; peers that reach a majority refuse it within 5 seconds"
                      .formatted(name);
              return JsonResponses.json(
                  200, JsonResponses.object().put("name", name).put("message", message));
            });
  }

  private static ObjectNode write(String name, Role role) {
    return JsonResponses.object().put("name", name).put("role", role.text());
  }
}
