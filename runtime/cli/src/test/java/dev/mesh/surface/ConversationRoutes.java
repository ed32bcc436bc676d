package dev.mesh.surface;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;

/**
 * The part of {@link Routes} with replies, streams, passes, large values, tags, retention and
 * repairs.
 */
final class ConversationRoutes {
  private static final String TASK = "/v1/tasks/{id=talk}";
  private static final String ASK = "POST " + TASK + "/signals/{name=ask}";
  private static final String REPAIR = "POST " + TASK + "/repairs";
  private static final String LARGE = "é\n".repeat(100_000);

  private final RouteRecorder peer;
  private JsonNode run;

  ConversationRoutes(RouteRecorder peer) {
    this.peer = peer;
  }

  void use() {
    retention();
    limits();
    start();
    replies();
    repairs();
    stream();
    passes();
    end();
    exportEnded();
  }

  private void exportEnded() {
    peer.ok("POST /v1/tasks?wait=60s", "{'id':'audited','kind':'echo'}");
    peer.ok("POST /v1/tasks?wait=60s", "{'id':'removed','kind':'echo'}");
    peer.ok("POST /v1/tasks/{id=removed}/repairs", "{'action':'delete'}");
    JsonNode page = peer.ok("GET /v1/ended-tasks?kind=echo");
    while (page.path("more").asBoolean()) {
      page = peer.ok("GET /v1/ended-tasks?kind=echo&after=" + page.path("cursor").asText());
    }
    assertEquals("echo", page.at("/deleted/0/kind").asText());
    peer.call("GET /v1/ended-tasks?after=x").expect(400);
  }

  private void limits() {
    String limit = "/v1/limits/{key=plan}";
    peer.ok("POST /v1/tasks?wait=60s", "{'kind':'echo','limit':{'key':'plan','max':1,'per':'1h'}}");
    assertEquals(
        9, peer.ok("PUT " + limit, "{'max':9,'per':'1h'}").at("/limits/0/ofOperator/max").asInt());
    assertEquals(1, peer.ok("GET /v1/limits?prefix=plan&after=a").at("/limits/0/used").asInt());
    peer.call("PUT " + limit).json("{}").expect(400);
    assertEquals(List.of(), peer.ok("DELETE " + limit).findValues("ofOperator"));
  }

  private void retention() {
    String kind = "/v1/kinds/{kind=talk}/retention";
    peer.ok("PUT /v1/work/kinds/{kind=talk}/compat", "{'release':'0.4'}");
    assertEquals("talk", peer.ok("GET /v1/compat").at("/kinds/0").asText());
    peer.ok("PUT /v1/work/kinds/{kind=talk}/compat", "{'release':'0.5'}");
    assertEquals(0, peer.ok("GET /v1/compat").path("kinds").size());
    peer.ok("PUT /v1/work/kinds/{kind=stepless}/exact");
    peer.ok("POST /v1/work/kinds/{kind=talk}");
    assertEquals("typed", peer.ok("GET /v1/retentions").at("/retentions/0/source").asText());
    peer.ok("POST /v1/work/kinds/{kind=talk}", "{'retention':'2h'}");
    assertEquals(
        "PT168H",
        peer.ok("PUT " + kind, "{'retention':'7d'}").at("/retentions/0/retention").asText());
    peer.call("PUT " + kind).json("{}").expect(400);
    assertEquals("PT2H", peer.ok("DELETE " + kind).at("/retentions/0/retention").asText());
  }

  private void start() {
    peer.call("POST " + TASK + "/values?kind=talk").expect(400);
    JsonNode reference =
        peer.call("POST " + TASK + "/values?kind=talk").body("text/plain", LARGE).expect(200);
    String body =
        "{'task':{'kind':'talk','tags':{'customer':'a=b c'},'payload':%s},'value':1}"
            .formatted(reference);
    peer.call(ASK + "/start").json(body).expect(400);
    peer.call(ASK + "/start?id=one").json("{'task':{'id':'other','kind':'talk'}}").expect(400);
    assertFalse(peer.ok(ASK + "/start?id=one", body).get("existing").asBoolean());
    assertTrue(peer.ok(ASK + "/start?id=two&withHeaders=true", body).get("existing").asBoolean());

    claim();
    assertEquals(LARGE, run.path("payload").asText());
    JsonNode task = peer.call("GET " + TASK).header("Mesh-Values", "references").expect(200);
    assertEquals(reference.toString(), task.path("payload").asText());
    peer.call("GET " + TASK).header("Mesh-Values", "inline").expect(400);
    String value = "GET " + TASK + "/values/{name=%s}";
    peer.ok(value.formatted(reference.get("mesh.value").asText()));
    peer.call(value.formatted("nameless")).expect(400);
  }

  private void claim() {
    run = peer.ok("POST /v1/work", "{'worker':'w','kinds':['talk'],'wait':'60s'}").get(0);
  }

  private void store(String steps) {
    peer.ok(
        "POST " + TASK + "/steps", "{'token':%s,'steps':[%s]}".formatted(run.get("token"), steps));
  }

  private void replies() {
    peer.call(ASK + "?wait=1s").expect(400);
    peer.call(ASK + "?id=one&wait=1ms").body("text/plain", "1").expect(202);
    String reply = "GET " + TASK + "/signals/{name=ask}/reply";
    peer.call(reply).expect(400);
    peer.call(reply + "?id=one").expect(202);
    peer.call(reply + "?id=unsent").expect(410);
    store(
        """
        {'name':'taken:signal:ask'},{'name':'reply:signal:ask','value':'yes'},
        {'name':'note:tag:stage','value':'late'},{'name':'state:','value':7}\
        """);
    assertEquals(
        "yes",
        peer.call(ASK + "?id=one&wait=60s")
            .body("text/plain", "1")
            .expect(200)
            .path("reply")
            .asText());
    assertEquals("yes", peer.ok(reply + "?id=one").path("reply").asText());

    String list = "GET /v1/tasks?tag=customer=a=b+c&withState=true&tag=";
    assertEquals(7, peer.ok(list + "stage=late").at("/0/state").asInt());
    assertTrue(peer.ok(list + "stage=early").isEmpty());
    peer.call(list + "stage").expect(400);
    peer.call(list + "customer=other").expect(400);
  }

  private void repairs() {
    store(
        """
        {'name':'note:chunk:1:think','value':'wrong'},{'name':'think','value':'[1, 2]'},
        {'name':'bytes','valueBase64':'/w=='}\
        """);
    JsonNode history = peer.ok("GET " + TASK + "/history?from=0");
    assertTrue(history.findValuesAsText("text").contains("[1, 2]"), history::toString);
    assertEquals("admin", peer.ok("GET /v1/caller").path("role").asText());
    peer.ok(REPAIR, "{'action':'dropSignal','entry':'signal:ask:2'}");
    claimAgain();
    peer.call(REPAIR).json("{'action':'delete','entry':'think'}").expect(400);
    peer.call(REPAIR).json("{'action':'rerun','copy':'other'}").expect(400);

    String rerun = "{'action':'rerun','entry':'think','reason':'a bug',%s}";
    JsonNode plan = peer.ok(REPAIR, rerun.formatted("'preview':true"));
    assertEquals("[\"think\",\"bytes\"]", plan.get("again").toString());
    assertFalse(plan.get("done").asBoolean());
    store("{'name':'later'}");
    peer.call(REPAIR).json(rerun.formatted("'check':" + plan.get("check"))).expect(409);
    plan = peer.ok(REPAIR, rerun.formatted("'preview':true"));
    assertTrue(
        peer.ok(REPAIR, rerun.formatted("'check':" + plan.get("check"))).get("done").asBoolean());
    claimAgain();
  }

  private void claimAgain() {
    peer.ok("POST " + TASK + "/return", "{'token':%s}".formatted(run.get("token")));
    claim();
  }

  private void stream() {
    store(
        "{'name':'note:chunk:1:think','value':'right'},{'name':'note:chunk:2:think','valueBase64':'/w=='}");
    JsonNode page =
        peer.call("GET " + TASK + "/stream?after=1&wait=60s")
            .header("Accept", "application/json")
            .expect(200);
    assertEquals(List.of("reset", "chunk", "chunk"), page.findValuesAsText("type"));
    assertEquals(4, page.get("last").asInt());
    peer.call("GET /v1/tasks/{id=nobody}/stream").expect(404);
  }

  private void passes() {
    String stream = pass("{'ttl':'1h','origin':'https://shop.example.org'}");
    peer.ok("GET" + stream + "?after=1&wait=60s");
    peer.call("GET" + stream).header("Accept", "application/json").expect(200);
    peer.call("GET" + stream).header("Last-Event-ID", "1").until("chunk").expect(200);
    peer.ok("OPTIONS" + stream);
    peer.call("POST" + stream).expect(403);
    peer.call("GET /v1/passes/{pass=wrong}").expect(401);

    String link = pass("{'signal':'go','signalId':'ada','value':true,'label':'Approve'}");
    peer.ok("GET" + link);
    peer.ok("POST" + link);
    peer.call("POST" + pass("{'signal':'go','valueBase64':'/w=='}") + "?wait=1ms").expect(202);
    peer.call("POST" + pass("{'signal':'poll'}")).body("text/plain", "1").expect(200);
    String asking = "POST" + pass("{'signal':'quiz','value':1}");
    peer.ok(asking);
    store("{'name':'taken:signal:quiz'},{'name':'reply:signal:quiz','value':'yes'}");
    assertEquals("yes", peer.ok(asking + "?wait=60s").path("reply").asText());
  }

  private String pass(String json) {
    String path = peer.call("POST " + TASK + "/passes").json(json).expect(201).get("path").asText();
    return " /v1/passes/{pass=%s}".formatted(path.substring(path.lastIndexOf('/') + 1));
  }

  private void end() {
    peer.ok("POST " + TASK + "/result", "{'token':%s,'result':1}".formatted(run.get("token")));
    peer.call("GET " + TASK + "/stream").header("Last-Event-ID", "1").expect(200);
    String end = "0" + peer.ok("GET " + TASK + "/stream?wait=0s").get("last");
    for (String stream : List.of("GET " + TASK + "/stream", "GET" + pass("{'ttl':'1h'}"))) {
      peer.call(stream)
          .header("Accept", "text/event-stream")
          .header("Last-Event-ID", end)
          .expect(204);
    }
    assertEquals(
        "completed", peer.call(ASK + "?id=late&wait=60s").expect(409).path("status").asText());
    assertEquals(
        "talk:copy", peer.ok(REPAIR, "{'action':'copy','preview':true}").get("task").asText());
    peer.ok(REPAIR, "{'action':'delete'}");
    peer.call("GET " + TASK + "/history").expect(404);
  }
}
