package dev.mesh.surface;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;

/** Sends and reads notes on types, in their own fields and as release 0.5 does. */
final class TypeRoutes {
  private static final String TASK = "/v1/tasks/{id=noted}";
  private static final String STORED = "7\t\r\t \t\r \r \r  \t \t ";

  private TypeRoutes() {}

  static void use(RouteRecorder peer) {
    peer.call("POST /v1/tasks")
        .json("{'id':'noted','kind':'noted','payload':'7','payloadTypes':'ts0D'}")
        .expect(202);
    JsonNode payload = peer.ok("GET " + TASK).get("payload");
    assertEquals(STORED, payload.asText());
    peer.ok("POST /v1/tasks", "{'id':'noted','kind':'noted','payload':%s}".formatted(payload));
    String signal = "POST " + TASK + "/signals/{name=go}?withTypes=true";
    peer.call(signal).body("text/plain", "{\"value\":7,\"valueTypes\":\"date\"}").expect(400);
    peer.call(signal).body("text/plain", "{\"value\":7,\"valueTypes\":\"ts0D\"}").expect(200);

    JsonNode run =
        peer.call("POST /v1/work")
            .header("Mesh-Types", "fields")
            .json("{'worker':'w','kinds':['noted'],'wait':'60s'}")
            .expect(200)
            .get(0);
    assertSplit(run, "payload");
    assertSplit(run.findParent("valueTypes"), "value");
    peer.ok(
        "POST " + TASK + "/result",
        "{'token':%s,'result':'7','resultTypes':'ts0D'}".formatted(run.get("token")));
    assertEquals(STORED, peer.ok("GET " + TASK).get("result").asText());
    assertSplit(peer.call("GET " + TASK).header("Mesh-Types", "fields").expect(200), "result");
    peer.call("GET " + TASK).header("Mesh-Types", "yes").expect(400);
  }

  private static void assertSplit(JsonNode json, String name) {
    assertEquals(
        List.of("7", "ts0D"),
        List.of(json.path(name).asText(), json.path(name + "Types").asText()));
  }
}
