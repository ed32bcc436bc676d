package dev.mesh.http;

import dev.mesh.events.PeerMode;
import dev.mesh.http.access.Role;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.api.RegistryApi;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.json.UpgradeJson;
import dev.mesh.http.route.Route;
import dev.mesh.protocols.directory.Directory;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * The routes below {@code /v1/upgrade}: the feature level and the peers' builds, and {@code /hold},
 * by which an operator keeps the level from rising. Each answer is the state of the upgrade.
 */
final class UpgradeRoutes {
  private final MeshApi mesh;

  UpgradeRoutes(MeshApi mesh) {
    this.mesh = mesh;
  }

  List<Route> routes() {
    return List.of(
        Route.get("/v1/upgrade", Route.atOnce(call -> show())),
        Route.post("/v1/upgrade/hold", call -> hold(true)).needing(Role.ADMIN),
        Route.delete("/v1/upgrade/hold", call -> hold(false)).needing(Role.ADMIN));
  }

  private Response show() {
    boolean stale = mesh.health().mode() != PeerMode.NORMAL;
    return JsonResponses.markStale(stale, write(registry().directory()));
  }

  private CompletionStage<Response> hold(boolean held) {
    return registry().holdLevel(held).thenApply(UpgradeRoutes::write);
  }

  private RegistryApi registry() {
    return mesh.registry().orElseThrow(() -> Problem.starting(mesh.health()));
  }

  private static Response write(Directory directory) {
    return JsonResponses.json(200, UpgradeJson.write(directory));
  }
}
