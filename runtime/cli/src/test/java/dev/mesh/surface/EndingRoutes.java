package dev.mesh.surface;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;

/** The requests of {@link Routes} for an exact task that gets stuck, stops, and is terminated. */
record EndingRoutes(RouteRecorder peer) {
  private static final String TASK = "/v1/tasks/{id=ending}";
  private static final String REPAIR = "POST " + TASK + "/repairs";

  void use() {
    peer.call("POST /v1/tasks").json("{'id':'ending','kind':'ending','timeout':'1h'}").expect(202);
    JsonNode token =
        peer.ok("POST /v1/work", "{'worker':'w','kinds':['ending'],'wait':'60s'}").at("/0/token");
    peer.ok(
        "POST " + TASK + "/steps",
        "{'token':%s,'steps':[{'name':'mesh.exact','value':true},{'name':'announced:pay','value':'k undo once'}]}"
            .formatted(token));
    peer.ok(
        "POST " + TASK + "/result",
        "{'token':%s,'error':'unknown','permanent':true}".formatted(token));
    assertTrue(peer.ok("GET " + TASK).path("stuck").asBoolean());
    assertTrue(peer.ok("GET /v1/tasks?stuck=true").at("/0/stuck").asBoolean());
    peer.call("GET /v1/tasks?stuck=true&kind=ending").expect(400);

    peer.call(REPAIR).json("{'action':'supply','entry':'pay'}").expect(400);
    peer.call(REPAIR).json("{'action':'terminate','result':'7'}").expect(400);
    peer.ok(REPAIR, "{'action':'supply','entry':'pay','failure':'no','preview':true}");
    peer.ok(REPAIR, "{'action':'supply','entry':'pay','result':'7'}");

    JsonNode task = peer.call("DELETE " + TASK).header("Prefer", "respond-async").expect(200);
    assertTrue(task.path("stopping").asBoolean());
    peer.call("DELETE " + TASK).expect(503);
    assertEquals("pay", peer.ok(REPAIR, "{'action':'terminate'}").at("/skips/0").asText());
    assertEquals("cancelled", peer.ok("DELETE " + TASK).path("status").asText());
    undoneFailure();
  }

  private void undoneFailure() {
    peer.call("POST /v1/tasks").json("{'id':'undone','kind':'ending'}").expect(202);
    JsonNode token =
        peer.ok("POST /v1/work", "{'worker':'w','kinds':['ending'],'wait':'60s'}").at("/0/token");
    peer.ok(
        "POST /v1/tasks/{id=undone}/result",
        "{'token':%s,'error':'no','permanent':true,'steps':[{'name':'mesh.exact','value':true},{'name':'unwind:','value':'failure no'},{'name':'note:settled','value':''}]}"
            .formatted(token));
    assertTrue(peer.ok("GET /v1/tasks/{id=undone}").has("retryRefusal"));
    peer.ok("POST /v1/tasks/{id=undone}/repairs", "{'action':'delete'}");
  }
}
