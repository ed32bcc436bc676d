package dev.mesh.http;

import dev.mesh.events.PeerMode;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.api.RegistryApi;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.json.UpgradeJson;
import dev.mesh.protocols.directory.Directory;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The routes below {@code /v1/upgrade}: the feature level and the peers' builds, and {@code /hold},
 * by which an operator keeps the level from rising. Each answer is the state of the upgrade.
 */
final class UpgradeRoutes extends AllDirectives {
  private final MeshApi mesh;

  UpgradeRoutes(MeshApi mesh) {
    this.mesh = mesh;
  }

  Route route() {
    return concat(
        pathEnd(() -> get(this::show)),
        path("hold", () -> concat(post(() -> hold(true)), delete(() -> hold(false)))));
  }

  private Route show() {
    boolean stale = mesh.health().mode() != PeerMode.NORMAL;
    return complete(JsonResponses.markStale(stale, write(registry().directory())));
  }

  private Route hold(boolean held) {
    return completeWithFuture(
        JsonResponses.of(() -> registry().holdLevel(held).thenApply(UpgradeRoutes::write)));
  }

  private RegistryApi registry() {
    return mesh.registry().orElseThrow(() -> Problem.starting(mesh.health()));
  }

  private static HttpResponse write(Directory directory) {
    return JsonResponses.json(200, UpgradeJson.write(directory));
  }
}
