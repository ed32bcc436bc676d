package dev.mesh.surface;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;

/**
 * The part of {@link Routes} that reads the workers, the demand and the bids, and drains a worker.
 */
final class WorkerRoutes {
  private WorkerRoutes() {}

  static void use(RouteRecorder peer) {
    peer.call("POST /v1/tasks")
        .json("{'id':'bid','kind':'bid','capabilities':['gpu'],'retries':0}")
        .expect(202);
    JsonNode claimed =
        peer.ok(
            "POST /v1/work",
            "{'worker':'bidder','kinds':['bid'],'capabilities':['gpu'],'wait':'60s'}");
    assertEquals("won", peer.ok("GET /v1/tasks/{id=bid}/bids").at("/bids/0/fate").asText());
    peer.call("GET /v1/tasks/{id=unknown}/bids").expect(404);
    peer.ok(
        "POST /v1/tasks/{id=bid}/result",
        "{'token':%s,'error':'no'}".formatted(claimed.at("/0/token")));
    peer.call("POST /v1/tasks")
        .json("{'id':'due','kind':'bid','capabilities':['gpu']}")
        .expect(202);

    // A young peer does not know its own load yet.
    peer.call("POST /v1/work")
        .header("Mesh-Load", "cpu=42")
        .json("{'worker':'measured','kinds':['bid']}")
        .expect(200);
    peer.ok("POST /v1/workers/{id=bidder}/drain");
    peer.call("POST /v1/workers/{id=unknown}/drain").expect(404);
    peer.ok("GET /v1/workers");
    peer.ok("GET /v1/demand");
    peer.ok("GET /v1/demand/{kind=bid}");
    peer.call("DELETE /v1/workers/{id=bidder@0a1b2c3d}/drain").expect(409);
    peer.ok("DELETE /v1/workers/{id=bidder}/drain");
  }
}
