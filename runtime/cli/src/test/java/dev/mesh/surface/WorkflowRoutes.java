package dev.mesh.surface;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;

/** The part of {@link Routes} that runs workflows as a worker outside the mesh. */
final class WorkflowRoutes {
  private static final String CLAIM = "{'worker':'w','kinds':['flow'],'wait':'60s','results':[%s]}";

  private final RouteRecorder peer;

  WorkflowRoutes(RouteRecorder peer) {
    this.peer = peer;
  }

  void use() {
    submit("{'id':'f','kind':'flow','timeout':'1h','backoff':{'first':'1ms','longest':'1s'}}");
    JsonNode first = claim("");
    refusesWrongForms(first);
    JsonNode second = storeAndWait(first);
    continueAndFail(second);
    predecessors();
    keysAndTenants();
    reusedId();
  }

  private void submit(String json) {
    peer.call("POST /v1/tasks").json(json).expect(202);
  }

  private JsonNode claim(String results) {
    return peer.ok("POST /v1/work", CLAIM.formatted(results)).get(0);
  }

  /** Sends fields with the token of a run to one of its routes. */
  private RouteRecorder.Call report(JsonNode run, String route, String fields) {
    return peer.call("POST /v1/tasks/{id=%s}/%s".formatted(run.get("id").asText(), route))
        .json("{'token':%s,%s}".formatted(run.get("token"), fields));
  }

  private void refusesWrongForms(JsonNode run) {
    for (String step :
        List.of(
            "{'name':'signal:forged'}",
            "{'name':'state:','value':'no json'}",
            "{'name':'a','timerMillis':1}",
            "{'name':'timer:a','timerMillis':1,'value':'a'}",
            "{'name':'child:a','task':{'kind':'echo'}}",
            "{'name':'child:a','check':'echo','task':{'id':'own','kind':'echo'}}")) {
      report(run, "steps", "'steps':[%s]".formatted(step)).expect(400);
    }
    for (String end :
        List.of(
            "'waitFor':['charge']",
            "'waitFor':['signal:a signal:b']",
            "'waitFor':['signal:a'],'result':1",
            "'result':1,'permanent':true",
            "'error':'no','permanent':true,'wrongVersion':true")) {
      report(run, "result", end).expect(400);
    }
  }

  private JsonNode storeAndWait(JsonNode run) {
    String steps =
        """
        'steps':[{'name':'a','value':'paid'},{'name':'b','valueBase64':'/w=='},
                 {'name':'timer:t','timerMillis':0,'note':'n'},{'name':'state:','value':7},
                 {'name':'child:c','check':'echo','detached':true,'task':{'kind':'echo'}}]\
        """;
    assertTrue(report(run, "steps", steps).expect(200).isEmpty());
    String read = "GET /v1/tasks/{id=f}/steps?token=%s&from=1".formatted(run.get("token"));
    assertEquals("/w==", peer.ok(read).at("/steps/0/valueBase64").asText());
    assertEquals(7, peer.ok("GET /v1/tasks/{id=f}").path("state").intValue());

    assertTrue(report(run, "result", steps + ",'waitFor':['signal:s:2']").expect(200).isEmpty());
    report(run, "steps", "'steps':[{'name':'late'}]").expect(409);
    peer.call(read).expect(409);
    for (String id : List.of("one", "one", "two")) {
      peer.call("POST /v1/tasks/{id=f}/signals/{name=s}?id=" + id)
          .body("text/plain", id)
          .expect(200);
    }
    JsonNode next = claim("");
    assertEquals("paid", valueOf(next, "a"));
    assertEquals("two", valueOf(next, "signal:s:2"));
    return next;
  }

  private static String valueOf(JsonNode run, String entry) {
    return run.path("steps")
        .valueStream()
        .filter(it -> it.path("name").asText().equals(entry))
        .map(it -> it.path("value").asText())
        .findAny()
        .orElse("none");
  }

  private void continueAndFail(JsonNode run) {
    String end = "{'id':'f','token':%s,'continueAsNew':{'payload':'p','taken':['signal:s']}}";
    JsonNode fresh = claim(end.formatted(run.get("token")));
    assertEquals("p", fresh.path("payload").asText());
    assertEquals("none", valueOf(fresh, "a"));
    assertEquals("two", valueOf(fresh, "signal:s"));
    JsonNode failed = report(fresh, "result", "'error':'no','permanent':true").expect(200);
    assertEquals("failed", failed.path("status").asText());
  }

  /** The large result does not fit into the first page of the history. */
  private void predecessors() {
    String large = "a".repeat(200_000);
    submit("{'id':'f-large','kind':'echo','payload':'%s'}".formatted(large));
    submit("{'id':'f-next','kind':'flow','retries':0,'afterAny':['f','f-large']}");
    JsonNode run = claim("");
    assertTrue(run.path("moreSteps").asBoolean());
    assertEquals(List.of(large), run.path("predecessors").findValuesAsText("result"));
    assertEquals(1, run.path("predecessors").findValues("error").size());
    JsonNode passed = report(run, "result", "'error':'old','wrongVersion':true").expect(200);
    assertEquals("queued", passed.path("status").asText());
    peer.ok("DELETE /v1/tasks/{id=f-next}");
  }

  private void reusedId() {
    for (String request : List.of("first", "second")) {
      String task =
          "{'id':'reused','kind':'echo','payload':'%1$s','startAgain':'%1$s'}".formatted(request);
      assertEquals(
          request,
          peer.ok("POST /v1/tasks?wait=30s&withStartAgain=true", task).path("result").asText());
    }
  }

  private void keysAndTenants() {
    String turns =
        "'taskHeaders':{'a':'b'},'serialKey':'k','serialMode':'debounce','serialTtl':'1h','serialWait':'1s','fairTenant':'t','fairWeight':2,'limits':[{'key':'l','max':9,'per':'1s'}]";
    submit("{'id':'old','kind':'flow',%s}".formatted(turns));
    submit("{'id':'new','kind':'flow',%s}".formatted(turns));
    assertEquals("k~new", peer.ok("GET /v1/tasks/{id=k~old}").path("supersededBy").asText());
    assertEquals("k~old", peer.ok("GET /v1/tasks/{id=k~new}").path("replaces").asText());
    assertEquals("t", peer.ok("GET /v1/tenants").at("/tenants/0/tenant").asText());
    report(claim(""), "result", "'steps':[{'name':'note:key','value':'7'}],'result':1").expect(200);
    assertTrue(peer.ok("GET /v1/serial-keys/{key=k}").has("expires"));

    long version =
        peer.ok("GET /v1/serial-keys?prefix=k&limit=1").at("/keys/0/stateVersion").asLong();
    peer.ok("GET /v1/serial-keys?largestFirst=true&after=9~a");

    submit("{'id':'head','kind':'flow','serialKey':'k','serialMode':'singleton'}");
    submit("{'id':'dropped','kind':'flow','serialKey':'k','serialMode':'singleton'}");
    submit("{'id':'next','kind':'echo','serialKey':'k'}");
    JsonNode head = claim("");
    assertEquals("7", valueOf(head, "key:"));
    report(head, "result", "'error':'no'").expect(200);
    assertEquals("k~head", peer.ok("GET /v1/blocked-keys").at("/keys/0/head").asText());
    assertEquals("k~next", peer.ok("GET /v1/serial-keys/{key=k}").at("/next/0").asText());
    assertEquals(
        "k~next", peer.ok("GET /v1/serial-keys/{key=k}/queue?after=0").at("/tasks/1").asText());
    assertTrue(peer.ok("GET /v1/serial-keys?prefix=k&limit=1").at("/keys/0/blocked").asBoolean());
    peer.call("DELETE /v1/serial-keys/{key=k}/state?version=" + version).expect(409);
    peer.ok("DELETE /v1/serial-keys/{key=unknown}/state?version=1");
    peer.call("POST /v1/tasks/{id=k~next}/skip").expect(409);
    peer.ok("POST /v1/tasks/{id=k~head}/skip");
    peer.call("POST /v1/tasks/{id=k~head}/retry").expect(409);
  }
}
