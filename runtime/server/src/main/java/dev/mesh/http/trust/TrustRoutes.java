package dev.mesh.http.trust;

import static java.util.concurrent.CompletableFuture.completedStage;
import static java.util.concurrent.CompletableFuture.failedStage;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.failures.Failures;
import dev.mesh.http.access.Role;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.operator.TrustCalls;
import dev.mesh.served.ServedPeer;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;

/** The routes below {@code /v1/trust}. Each acts for the participant that gets the request. */
public final class TrustRoutes {
  private final ServedPeer mesh;

  public TrustRoutes(ServedPeer mesh) {
    this.mesh = mesh;
  }

  public List<Route> routes() {
    return Stream.of(
            Route.get("/v1/trust", call -> answer(it -> completedStage(it.status()))),
            Route.get("/v1/trust/list", call -> answer(it -> completedStage(it.list()))),
            Route.put("/v1/trust/approval", this::approve),
            Route.delete("/v1/trust/approval", call -> answer(TrustCalls::withdraw)),
            Route.post("/v1/trust/next-key", call -> answer(TrustCalls::nextKey)))
        .map(route -> route.needing(Role.ADMIN))
        .toList();
  }

  private CompletionStage<Response> approve(Call call) {
    JsonNode body = call.json();
    JsonFields.refuseUnknown("an approval", body, Set.of("list"));
    String list = body.path("list").textValue();
    if (list == null) {
      throw Problem.invalid(
          "the body must be {\"list\":\"TEXT\"}, with the text of the new trust list");
    }
    return answer(it -> it.approve(list))
        .exceptionallyCompose(failure ->
            failedStage(
                Failures.unwrap(failure) instanceof IllegalArgumentException invalid
                    ? Problem.invalid(invalid.getMessage())
                    : failure));
  }

  private <T extends Record> CompletionStage<Response> answer(
      Function<TrustCalls, CompletionStage<T>> command) {
    return mesh.operate(it -> command.apply(it.trust()))
        .thenApply(it -> JsonResponses.ok(Wire.write(it)));
  }
}
