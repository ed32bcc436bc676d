package dev.mesh.http;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.OperationsApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.Names;
import dev.mesh.protocols.PeerId;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The routes below {@code /v1/backups}, which {@code mesh backup} uses: begin a backup, read its
 * files, end it. The pBFT snapshots are a separate download.
 */
final class BackupRoutes extends AllDirectives {
  private final MeshApi mesh;

  BackupRoutes(MeshApi mesh) {
    this.mesh = mesh;
  }

  Route route() {
    return concat(
        pathEnd(() -> post(() -> completeWithFuture(JsonResponses.of(this::begin)))),
        path(
            "pbft",
            () ->
                get(
                    () ->
                        parameterList(
                            "group",
                            groups ->
                                completeWithFuture(JsonResponses.of(() -> backUpPbft(groups)))))),
        path(
            PathMatchers.segment(),
            id ->
                concat(
                    get(
                        () ->
                            parameterMap(
                                query ->
                                    completeWithFuture(JsonResponses.of(() -> read(id, query))))),
                    delete(() -> end(id)))));
  }

  private CompletionStage<HttpResponse> begin() {
    return operations()
        .beginBackup()
        .thenApply(
            manifest -> JsonResponses.json(201, JsonNodeFactory.instance.pojoNode(manifest)));
  }

  private CompletionStage<HttpResponse> read(String id, Map<String, String> query) {
    if (!query.keySet().equals(Set.of("peer", "file", "offset"))
        || !Names.isValid(query.get("peer"), 100, "._-")
        || !query.get("offset").matches("\\d{1,18}")) {
      throw Problem.invalid(
          "%s names no chunk; ask for ?peer=ID&file=NAME&offset=0".formatted(query));
    }
    return operations()
        .readBackup(
            id,
            new PeerId(query.get("peer")),
            query.get("file"),
            Long.parseLong(query.get("offset")))
        .thenApply(BackupRoutes::binary);
  }

  private CompletionStage<HttpResponse> backUpPbft(List<String> groups) {
    return operations().backUpPbft(Set.copyOf(groups)).thenApply(BackupRoutes::binary);
  }

  private static HttpResponse binary(Bytes bytes) {
    return HttpResponse.create().withEntity(bytes.toArray());
  }

  private Route end(String id) {
    operations().endBackup(id);
    return complete(JsonResponses.json(200, JsonResponses.object().put("id", id)));
  }

  private OperationsApi operations() {
    return mesh.operations().orElseThrow(() -> Problem.starting(mesh.health()));
  }
}
