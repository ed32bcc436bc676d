package dev.mesh.http;

import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Route;
import dev.mesh.served.ServedPeer;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * The routes that read the keys and the tenants of tasks. {@link KeyRoutes} is about certificates.
 */
record TurnRoutes(ServedPeer mesh) {

  List<Route> routes() {
    return List.of(
        Route.get("/v1/serial-keys/{key}", call -> answer(mesh.tasks().key(call.path("key")))),
        Route.get("/v1/blocked-keys", call -> answer(mesh.workLists().blockedKeys())),
        Route.get("/v1/tenants", call -> answer(mesh.workLists().tenants())));
  }

  private static CompletionStage<Response> answer(CompletionStage<? extends Record> found) {
    return found.thenApply(it -> JsonResponses.ok(Wire.write(it)));
  }
}
