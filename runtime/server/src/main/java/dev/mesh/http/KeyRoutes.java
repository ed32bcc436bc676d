package dev.mesh.http;

import dev.mesh.client.operator.Done;
import dev.mesh.http.access.Role;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Route;
import dev.mesh.protocols.Names;
import dev.mesh.security.PeerKeys;
import dev.mesh.security.RevokedKeys;
import dev.mesh.served.ServedPeer;
import dev.mesh.wire.Wire;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The route that revokes the key of a machine; see {@link RevokedKeys}. */
final class KeyRoutes {
  private static final int MAX_NAME = 64;

  private final ServedPeer mesh;
  private final Optional<PeerKeys> keys;

  KeyRoutes(ServedPeer mesh, Optional<PeerKeys> keys) {
    this.mesh = mesh;
    this.keys = keys;
  }

  List<Route> routes() {
    return List.of(
        Route.delete("/v1/keys/{name}", call -> revoke(call.path("name"))).needing(Role.ADMIN));
  }

  private CompletionStage<Response> revoke(String name) {
    String id = checkedId(name);
    String message =
        "key '%s' is revoked; peers that reach a majority shut it out now. Give its machine a key of another name, and check 'mesh token list'"
            .formatted(name);
    return mesh.memory(RevokedKeys.NAMESPACE)
        .put(id, mesh.now().toString().getBytes(StandardCharsets.UTF_8))
        .thenApply(version -> JsonResponses.ok(Wire.write(new Done.Revoked(name, message))));
  }

  private String checkedId(String name) {
    if (!Names.isValid(name, MAX_NAME, "._-")) {
      throw Problem.invalid(
          "'%.100s' is not the name of a key; give the name from 'mesh keys issue'"
              .formatted(name));
    } else if (keys.isEmpty()) {
      throw new Problem(
          409,
          "conflict",
          "this mesh has no keys, so it cannot shut out '%s'; start its peers with --secure"
              .formatted(name));
    } else if (keys.get().name().equals(name)) {
      throw new Problem(
          409,
          "conflict",
          "this peer itself uses the key '%s'; first copy a key of another name over its file, or ask a peer that stays"
              .formatted(name));
    }
    return keys.get().idOf(name);
  }
}
