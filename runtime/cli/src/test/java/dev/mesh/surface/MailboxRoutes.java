package dev.mesh.surface;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;

/** The requests of {@link Routes} for the signals of an exact task, and for its failure. */
record MailboxRoutes(RouteRecorder peer) {
  private static final String TASK = "/v1/tasks/{id=mailbox}";
  private static final String SIGNAL = "POST " + TASK + "/signals/{name=add}";
  private static final String START = "{'task':{'kind':'mailbox','timeout':'1h'},'value':1}";

  void use() {
    assertFalse(ask("a", 202).path("existing").asBoolean());
    ask("b", 202);
    JsonNode token =
        peer.ok("POST /v1/work", "{'worker':'w','kinds':['mailbox'],'wait':'60s','lease':'1h'}")
            .at("/0/token");
    peer.ok(
        "POST " + TASK + "/steps",
        "{'token':%s,'steps':[{'name':'mesh.exact','value':true},{'name':'aside:signal:add','value':'no text'},{'name':'taken:signal:add:2','value':''},{'name':'reply:signal:add:2','value':2}]}"
            .formatted(token));
    assertTrue(ask("a", 422).path("setAside").asBoolean());
    assertTrue(ask("b", 200).path("repeat").asBoolean());
    peer.call("GET " + TASK + "/signals/{name=add}/reply?id=a").expect(422);
    withoutIds();
    peer.ok(
        "POST " + TASK + "/result",
        "{'token':%s,'error':'no','permanent':true,'steps':[{'name':'note:failure','value':'%1$s {\\'error\\':{\\'type\\':\\'No\\'}}'},{'name':'note:settled','value':''}]}"
            .formatted(token));
    peer.ok(
        "POST " + TASK + "/repairs", "{'action':'redeliver','entry':'signal:add','preview':true}");
    assertEquals("No", peer.ok("GET " + TASK).at("/failure/type").asText());
    peer.ok("POST " + TASK + "/repairs", "{'action':'delete'}");
  }

  private JsonNode ask(String id, int status) {
    return peer.call(SIGNAL + "/start?wait=0s&id=" + id).json(START).expect(status);
  }

  private void withoutIds() {
    for (int i = 0; i < 2; i++) {
      assertFalse(peer.call(SIGNAL).header("Mesh-Delivery", "t").expect(200).has("repeat"));
      peer.call(SIGNAL + "?withSignalHeaders=true")
          .header("Mesh-Signal-Headers", "{\"user\":\"bob\"}")
          .expect(200);
    }
    peer.call(SIGNAL).header("Mesh-Delivery", "a:b").expect(400);
    peer.call(SIGNAL).header("Mesh-Signal-Headers", "{\"user\":1}").expect(400);
    peer.call(SIGNAL + "?withSignalHeaders=true").expect(400);
    assertEquals(4, peer.ok("GET " + TASK).path("unreadCount").asInt());
  }
}
