package dev.mesh.http;

import dev.mesh.client.operator.SealState;
import dev.mesh.failures.Failures;
import dev.mesh.http.access.Role;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Route;
import dev.mesh.operator.Operator;
import dev.mesh.operator.SealCalls;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.Names;
import dev.mesh.protocols.PeerId;
import dev.mesh.served.ServedPeer;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The routes below {@code /v1/backups}, which {@code mesh backup} uses: begin a backup, read its
 * files, end it. The pBFT snapshots are a separate download. A final backup first uses those of
 * {@code /v1/seal}.
 */
final class BackupRoutes {
  private final ServedPeer mesh;

  BackupRoutes(ServedPeer mesh) {
    this.mesh = mesh;
  }

  List<Route> routes() {
    return Stream.of(
            Route.post("/v1/backups", call -> begin()),
            Route.get(
                    "/v1/backups/pbft",
                    call -> backUpPbft(call.query().getOrDefault("group", List.of())))
                .taking("group"),
            Route.get("/v1/backups/{id}", call -> read(call.path("id"), call.parameters()))
                .taking("peer", "file", "offset"),
            Route.delete("/v1/backups/{id}", call -> end(call.path("id"))),
            Route.get("/v1/seal", call -> onSeal(SealCalls::state)),
            Route.post("/v1/seal/drain", call -> onSeal(SealCalls::drain)),
            Route.post("/v1/seal", call -> onSeal(SealCalls::seal)),
            Route.delete("/v1/seal", call -> onSeal(SealCalls::unseal)))
        .map(route -> route.needing(Role.ADMIN))
        .toList();
  }

  private CompletionStage<Response> onSeal(Function<SealCalls, CompletionStage<SealState>> step) {
    return mesh.operate(it -> step.apply(it.seals()))
        .thenApply(state -> JsonResponses.json(200, Wire.write(state)));
  }

  private CompletionStage<Response> begin() {
    return mesh.operate(Operator::beginBackup)
        .thenApply(manifest -> JsonResponses.json(201, Wire.write(manifest)));
  }

  private CompletionStage<Response> read(String id, Map<String, String> query) {
    if (!query.keySet().equals(Set.of("peer", "file", "offset"))
        || !Names.isValid(query.get("peer"), 100, "._-")
        || !query.get("offset").matches("\\d{1,18}")) {
      throw Problem.invalid(
          "%s names no chunk; ask for ?peer=ID&file=NAME&offset=0".formatted(query));
    }
    PeerId peer = new PeerId(query.get("peer"));
    long offset = Long.parseLong(query.get("offset"));
    return mesh.operate(it -> it.backups().read(id, peer, query.get("file"), offset))
        .exceptionallyCompose(failure ->
            CompletableFuture.failedStage(
                Failures.unwrap(failure) instanceof IllegalArgumentException invalid
                    ? Problem.invalid(invalid.getMessage())
                    : failure))
        .thenApply(BackupRoutes::binary);
  }

  private CompletionStage<Response> backUpPbft(List<String> groups) {
    return mesh.operate(it -> it.backUpPbft(Set.copyOf(groups))).thenApply(BackupRoutes::binary);
  }

  private static Response binary(Bytes bytes) {
    return Response.of(200, Response.BINARY, bytes);
  }

  private CompletionStage<Response> end(String id) {
    return mesh.operate(it -> {
      it.backups().end(id);
      return CompletableFuture.completedStage(
          JsonResponses.ok(JsonResponses.object().put("id", id)));
    });
  }
}
