package dev.mesh.surface;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.events.PeerMode;
import dev.mesh.http.FakePeer;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Uses every HTTP route, and returns the lines of {@code routes.txt}. A new route needs a request
 * here. An answer whose fields depend on timing must also come from the {@link SamplePeer}.
 */
final class Routes {
  private static final String SPAN = "00-0123456789abcdef0123456789abcdef-0123456789abcdef-01";

  private final Set<String> lines = new TreeSet<>();
  private final RouteRecorder peer;
  private final RouteRecorder samples;
  private final long beforeEvents;

  /** Sends requests to the real peer, whose answers are not recorded. */
  private final RouteRecorder unrecorded;

  private final Contract contract;

  Routes(String url, SamplePeer samplePeer, Contract contract) {
    this.contract = contract;
    peer = new RouteRecorder(url, lines, contract);
    unrecorded = new RouteRecorder(url, new HashSet<>(), contract);
    samples = new RouteRecorder(samplePeer.url(), lines, contract);
    beforeEvents = samplePeer.beforeEvents();
  }

  Set<String> use() {
    submitTasks();
    awaitTasks();
    workOnTasks();
    reportWithClaims();
    reportTogether();
    new WorkflowRoutes(peer).use();
    FailureRoutes.use(peer, samples);
    new ConversationRoutes(peer).use();
    new EndingRoutes(peer).use();
    new MailboxRoutes(peer).use();
    TypeRoutes.use(peer);
    changeTasks();
    WorkerRoutes.use(peer);
    schedules();
    memory();
    existingKeys();
    locks();
    decisions();
    observe();
    administer();
    trust();
    refusals();
    bounds();
    return lines;
  }

  private JsonNode both(String request) {
    samples.ok(request);
    return peer.ok(request);
  }

  private JsonNode both(String request, String json) {
    samples.ok(request, json);
    return peer.ok(request, json);
  }

  private void submit(String json) {
    peer.call("POST /v1/tasks").json(json).expect(202);
  }

  private void submitTasks() {
    submit("{'id':'t1','kind':'echo','payloadBase64':'/w==','group':'g'}");
    submit(
        """
        {'id':'t2','kind':'nobody','payload':1,'capabilities':['gpu'],'placement':'hash',
         'priority':1,'retries':1,'notBefore':'1h','deadline':'2h','after':['t1'],'group':'g',
         'limit':{'key':'k','max':1,'per':'1s'},
         'traceparent':'%s'}\
        """
            .formatted(SPAN));
    samples.ok("POST /v1/tasks", "{'kind':'echo','notify':'https://example.org/ended'}");
    submit("{'kind':'nobody','payload':'a','afterAny':['t2'],'agree':{'of':3,'matching':2}}");
    both("GET /v1/tasks/{id=t1}?wait=60s");
    both("POST /v1/tasks", "{'id':'t1','kind':'echo','payloadBase64':'/w==','group':'g'}");
    peer.call("POST /v1/tasks")
        .header("traceparent", SPAN)
        .header("tracestate", "a=1")
        .json("{'kind':'traced'}")
        .expect(202);
    // The claim must outlast the test, so that the seal names an unfinished task.
    JsonNode traced =
        peer.ok("POST /v1/work", "{'worker':'w','kinds':['traced'],'wait':'60s','lease':'10m'}");
    assertEquals("a=1", traced.at("/0/tracestate").asText());
    peer.call("POST /v1/tasks")
        .body("application/x-ndjson", "{'kind':'echo'}\n{'kind':1}\n")
        .expect(200);
    both("GET /v1/tasks?status=completed&group=g&limit=10&after=a");
    peer.ok("GET /v1/tasks?idPrefix=t");
    peer.ok("GET /v1/tasks?kind=echo&since=1h&until=2100-01-01T00:00:00Z&newestFirst=true&limit=1");
    peer.ok("GET /v1/tasks?withoutChildren=true&limit=1");
    both("GET /v1/tasks/{id=t1}");
    both("GET /v1/counts");
    peer.ok("GET /v1/activity?prefix=traced");
    peer.ok("GET /v1/overview");
    samples.ok("GET /v1/overview");
    peer.ok("GET /v1/tasks?kind=echo&anyOwner=true&limit=1");
    both("GET /v1/tasks?ids=t1,unknown&wait=1s");
    both("GET /v1/tasks/{id=t1}/handler");
  }

  private void awaitTasks() {
    String echo = "{'kind':'echo','payload':'a'}";
    assertEquals("a", peer.ok("POST /v1/tasks?wait=60s", echo).path("result").asText());
    samples.call("POST /v1/tasks?wait=1s").json(echo).expect(202);
    peer.call("POST /v1/tasks?wait=1ms").json("{'kind':'nobody','after':['t2']}").expect(202);
    JsonNode line =
        peer.call("POST /v1/tasks?wait=60s").body("application/x-ndjson", echo).expect(200);
    assertEquals("a", line.path("result").asText());
    RouteRecorder.Call extra = peer.call("POST /v1/tasks").json("{'kind':'echo','customer':7}");
    assertEquals(1, extra.faults().size()); // the contract knows only the named fields
    assertTrue(extra.exchange().json().has("warning"));
  }

  private void reportWithClaims() {
    String claim = "{'worker':'w','kinds':['chain'],'wait':'60s','results':[%s]}";
    String result = "{'id':%s,'token':%s,%s}";
    for (String outcome : List.of("'result':'a'", "'resultBase64':'/w=='", "'error':'no'")) {
      submit("{'kind':'chain'}");
      JsonNode first = peer.ok("POST /v1/work", claim.formatted("")).get(0);
      submit("{'kind':'chain'}");
      String done = result.formatted(first.get("id"), first.get("token"), outcome);
      JsonNode second = peer.ok("POST /v1/work", claim.formatted(done)).get(0);
      assertEquals(outcome.contains("error") ? "failed" : "completed", status(first));
      assertEquals("running", status(second));

      String stale = result.formatted(first.get("id"), 999_999, outcome);
      String fresh = result.formatted(second.get("id"), second.get("token"), "'result':'b'");
      JsonNode refusal =
          peer.call("POST /v1/work").json(claim.formatted(stale + "," + fresh)).expect(409);
      assertEquals(List.of(first.get("id")), refusal.get("refused").findValues("id"));
      assertEquals("completed", status(second));
    }
  }

  private void reportTogether() {
    submit("{'id':'r1','kind':'together'}");
    submit("{'id':'r2','kind':'together'}");
    String session = session();
    String claim = "{'worker':'w','kinds':['together'],'max':2,'session':'%s'}";
    peer.call("POST /v1/work")
        .header("Mesh-Load", "cpu=0.4")
        .json(claim.formatted(session))
        .expect(400);
    peer.call("POST /v1/work")
        .header("Mesh-Session", "mine")
        .json(claim.formatted(session))
        .expect(400);
    peer.ok("DELETE /v1/sessions/{id=%s}".formatted(session));
    peer.call("POST /v1/work")
        .header("Mesh-Session", "kept")
        .json(claim.formatted(session))
        .expect(409);
    String one =
        "{'worker':'w','kinds':['together'],'wait':'60s','session':'%s'}".formatted(session());
    JsonNode first =
        peer.call("POST /v1/work")
            .header("Mesh-Session", "kept")
            .header("Mesh-Load", "slots=8, cpu=42")
            .json(one)
            .expect(200)
            .get(0);
    JsonNode second = peer.ok("POST /v1/work", one).get(0);
    String steps =
        "{'id':%s,'token':%s,'steps':[{'name':'a','value':'1'}]}"
            .formatted(first.get("id"), first.get("token"));
    String result = "{'id':%s,'token':%s,'result':'b'}";
    String reports = "{'running':[" + steps + "],'results':[%s]}";
    String route = "POST /v1/work/reports";
    peer.call(route)
        .json(reports.formatted(result.formatted(first.get("id"), first.get("token"))))
        .expect(400);
    JsonNode refusal =
        peer.call(route)
            .json(reports.formatted(result.formatted(second.get("id"), 999_999)))
            .expect(409);
    assertEquals(List.of(second.get("id")), refusal.get("refused").findValues("id"));
    String read =
        "GET /v1/tasks/{id=%s}/steps?token=%s"
            .formatted(first.get("id").asText(), first.get("token"));
    assertEquals("1", unrecorded.ok(read).at("/steps/0/value").asText());
    peer.ok(route, reports.formatted(result.formatted(second.get("id"), second.get("token"))));
    assertEquals(List.of("running", "completed"), List.of(status(first), status(second)));
    peer.ok(
        route, "{'results':[%s]}".formatted(result.formatted(first.get("id"), first.get("token"))));
  }

  private String status(JsonNode task) {
    return unrecorded
        .ok("GET /v1/tasks/{id=%s}".formatted(task.get("id").asText()))
        .path("status")
        .asText();
  }

  private void workOnTasks() {
    submit(
        "{'id':'w1','kind':'outside','payloadBase64':'/w==','tracestate':'a=1','traceparent':'"
            + SPAN
            + "'}");
    submit("{'id':'w2','kind':'other','payload':'a','retries':0}");
    String claim = "{'worker':'w','kinds':['outside'],'capabilities':['gpu'],'max':1,'wait':'60s',";
    JsonNode first = both("POST /v1/work", claim + "'lease':'60s'}").get(0);
    assertEquals("a=1", first.path("tracestate").asText());
    String token = "{'token':" + first.get("token");
    both("POST /v1/tasks/{id=w1}/progress", token + ",'progress':'half'}");
    both("POST /v1/tasks/{id=w1}/result", token + ",'resultBase64':'/w=='}");
    samples.ok("POST /v1/tasks/{id=w1}/result", token + ",'result':'done'}");
    String named = "{'worker':'w','task':'w2','wait':'60s','session':'%s'}".formatted(session());
    token = "{'token':" + peer.ok("POST /v1/work", named).at("/0/token");
    peer.ok("POST /v1/tasks/{id=w2}/result", token + ",'error':'no'}");
    peer.ok("POST /v1/tasks/{id=w2}/return", token + "}");
    peer.call("POST /v1/tasks/{id=w2}/progress").json(token + "}").expect(409);
  }

  private void changeTasks() {
    both("POST /v1/tasks/{id=w2}/retry");
    for (RouteRecorder each : List.of(peer, samples)) {
      each.call("POST /v1/tasks/{id=w2}/signals/{name=go}").body("text/plain", "a").expect(200);
    }
    both("DELETE /v1/tasks/{id=w2}");
    peer.ok("DELETE /v1/tasks/{id=w2}?ifOpen=true");
    both("POST /v1/kinds/{kind=other}/pause");
    both("GET /v1/kinds");
    both("POST /v1/kinds/{kind=other}/resume");
    peer.ok("DELETE /v1/groups/{name=g}");
    peer.ok("GET /v1/groups/{name=g}?wait=1s");
    submit("{'kind':'echo','group':'g2'}");
    assertEquals("g", peer.ok("GET /v1/groups?prefix=g&after=a&limit=1").path("after").asText());
    peer.ok("GET /v1/groups?open=true");
  }

  private void schedules() {
    String rules = "{'when':'0 3 1 1 *','zone':'UTC','missed':'none','overlap':'skip',";
    peer.ok("PUT /v1/schedules/{name=s}", rules + "'task':{'kind':'echo','payload':'a'}}");
    peer.ok("GET /v1/schedules/{name=s}");
    peer.ok("GET /v1/schedules");
    peer.ok("PUT /v1/schedules/{name=s}", rules + "'task':{'kind':'echo','payloadBase64':'/w=='}}");
    peer.ok("GET /v1/schedules/{name=s}");
    peer.ok("GET /v1/schedules");
    peer.ok("POST /v1/schedules/{name=s}/run");
    peer.ok("PUT /v1/schedules/{name=t}", rules + "'paused':true,'task':{'kind':'echo'}}");
    peer.ok(
        "POST /v1/schedules/{name=t}/backfill",
        "{'from':'2020-01-01T00:00:00Z','to':'2020-02-01T00:00:00Z','allowOverlap':true}");
    peer.ok("DELETE /v1/schedules/{name=t}");
    String refused = "{'when':'@yearly','task':{'kind':'echo','notify':'https://a.invalid/'}}";
    peer.ok("PUT /v1/schedules/{name=s}", refused);
    peer.call("POST /v1/schedules/{name=s}/run").expect(400);
    peer.ok("POST /v1/schedules/{name=s}/pause");
    peer.ok("POST /v1/schedules/{name=s}/resume");
    peer.ok("GET /v1/schedules/{name=s}");
    peer.ok("PUT /v1/schedules/{name=t}", refused);
    peer.ok("GET /v1/schedules?after=a&limit=1");
    peer.ok("DELETE /v1/schedules/{name=t}");
    peer.ok("DELETE /v1/schedules/{name=s}");
  }

  private void memory() {
    String all = " /v1/memory/{namespace=routes}";
    String one = all + "/{key=a}";
    String session = session();
    peer.call("PUT" + one + "?ttl=1h")
        .header("If-None-Match", "*")
        .body("text/plain", "a")
        .expect(200);
    peer.call("PUT" + one).header("If-Match", "\"99999\"").expect(412);
    peer.ok("GET" + one + "?consistency=stale");
    peer.call("PUT" + all + "/{key=b}?session=" + session).body("text/plain", "b").expect(200);
    peer.ok("PUT" + all + "/{key=counter}?add=1");
    peer.ok(
        "POST" + all,
        """
        {'compare':[{'key':'c','version':0}],
         'write':[{'key':'c','value':'c','ttl':'1h'},{'key':'counter','delete':true},
                  {'key':'d','valueBase64':'/w==','session':'%s'}]}\
        """
            .formatted(session));
    peer.ok("GET" + all);
    peer.ok("GET" + all + "?prefix=&after=a&limit=1&consistency=stale");
    peer.ok("GET" + all + "?usage=true");
    peer.ok("GET /v1/memory?prefix=routes&after=a&consistency=stale");
    peer.call("GET" + all + "?watch=true&prefix=").until("ready").expect(200);
    JsonNode last = peer.call("PUT" + all + "/{key=e}").body("text/plain", "e").expect(200);
    peer.ok("DELETE" + all + "/{key=e}");
    peer.call("PUT" + all + "/{key=f}?ttl=1h").body("text/plain", "f").expect(200);
    peer.call("PUT" + all + "/{key=g}?ttl=1ms").body("text/plain", "g").expect(200);
    peer.call("GET" + all + "?watch=true&since=" + last.get("version"))
        .header("Last-Event-ID", last.get("version").asText())
        .until("expire")
        .expect(200);
    peer.call("GET" + all + "/{key=e}").expect(404);
  }

  private void existingKeys() {
    String key = " /v1/memory/{namespace=routes}/{key=h}";
    peer.call("PUT" + key).header("If-Match", "*").expect(412);
    peer.ok("PUT" + key);
    peer.call("PUT" + key).header("If-Match", "*").body("text/plain", "h").expect(200);
    peer.ok("HEAD" + key);
    peer.call("DELETE" + key).header("If-Match", "*").expect(200);
    peer.call("DELETE" + key).header("If-Match", "*").expect(412);
  }

  private String session() {
    return peer.call("POST /v1/sessions")
        .json("{'timeout':'5m','owner':'o'}")
        .expect(201)
        .path("id")
        .asText();
  }

  private void locks() {
    String session = session();
    String lock = " /v1/locks/{name=l}";
    String held = "{'session':'" + session + "',";
    peer.ok("PUT /v1/sessions/{id=" + session + "}");
    JsonNode token = peer.ok("POST" + lock, held + "'mode':'shared','wait':'1s'}").get("token");
    peer.ok("POST /v1/locks/{name=semaphore}", held + "'permits':2}");
    peer.call("POST" + lock).json("{'session':'%s'}".formatted(session())).expect(409);
    both("GET" + lock);
    both("GET /v1/locks");
    peer.ok("DELETE" + lock + "?session=" + session + "&token=" + token);
    peer.ok("DELETE /v1/sessions/{id=" + session + "}");
    peer.call("PUT /v1/sessions/{id=" + session + "}").expect(404);
  }

  private void decisions() {
    String proposal =
        """
        {'id':'d','type':'t','body':'b','voters':['v'],'threshold':1,'deadline':'1h',
         'protocol':'raft'}\
        """;
    for (RouteRecorder each : List.of(peer, samples)) {
      each.call("POST /v1/decisions").json(proposal).expect(201);
    }
    peer.ok("GET /v1/decisions?voter=v");
    both("POST /v1/decisions/{id=d}/votes", "{'voter':'v','approve':true}");
    await().until(() -> unrecorded.ok("GET /v1/decisions/{id=d}").has("task"));
    both("GET /v1/decisions/{id=d}?wait=1s");
    both("GET /v1/decisions");
    peer.call("POST /v1/decisions").json("{'body':'b','protocol':'gossip'}").expect(201);
  }

  private void observe() {
    await()
        .pollDelay(Duration.ZERO)
        .until(() -> unrecorded.ok("GET /v1/peers").at("/0/load").has("slots"));
    for (String name : List.of("health", "ready", "status", "peers", "consensus", "metrics")) {
      both("GET /v1/" + name);
    }
    both("GET /v1/consensus/evidence");
    both("GET /v1/report?timeframe=1h");
    both("GET /v1/history?timeframe=1h");
    peer.ok("GET /v1/events?follow=false");
    samples
        .call("GET /v1/events?follow=false&after=0")
        .header("Last-Event-ID", Long.toString(beforeEvents))
        .expect(200);
    samples.call("GET /v1/live?name=/v1/kinds").until("name").expect(200);
    peer.ok("GET /metrics");
    peer.ok("GET /");
    Stream.of("main.js", "page.css", "icon.svg")
        .forEach(it -> unrecorded.ok("GET /page/{file=" + it + "}"));
    peer.ok("GET /v1/openapi.json");
    unrecorded
        .call("POST /mcp")
        .body("application/json", "{'jsonrpc':'2.0','method':'notifications/initialized'}")
        .expect(202);
    peer.call("POST /mcp?tools=all&agent=a&swarm=default")
        .body("application/json", "{'jsonrpc':'2.0','id':1,'method':'tools/list'}")
        .expect(200);
    agents();
  }

  private void agents() {
    submit("{'id':'a1','kind':'agent'}");
    callTool("task_claim", "{'wait':'40s'}");
    JsonNode token = unrecorded.ok("GET /v1/tasks/{id=a1}").get("token");
    callTool("task_progress", "{'id':'a1','token':%s,'progress':'half'}".formatted(token));
    callTool("reserve_paths", "{'paths':['src']}");
    JsonNode page = peer.ok("GET /v1/agents?after=a");
    assertEquals("half", page.at("/swarms/0/agents/0/tasks/0/progress").asText());
    unrecorded.ok("DELETE /v1/tasks/{id=a1}");
  }

  private void callTool(String name, String arguments) {
    String call =
        "{'jsonrpc':'2.0','id':1,'method':'tools/call','params':{'name':'%s','arguments':%s}}";
    unrecorded
        .call("POST /mcp?agent=a")
        .body("application/json", call.formatted(name, arguments))
        .expect(200);
  }

  private void administer() {
    String self = unrecorded.ok("GET /v1/health").path("peer").asText();
    both("POST /v1/peers/{id=" + self + "}/drain", "{'undo':true}");
    both("DELETE /v1/peers/{id=" + self + "}/drain");
    both("POST /v1/upgrade/hold");
    both("GET /v1/upgrade");
    both("DELETE /v1/upgrade/hold");
    samples.ok("POST /v1/tasks/{id=a}/discard");
    peer.call("POST /v1/tasks/{id=unknown}/discard").expect(404);
    samples.ok("POST /v1/peers/{id=a}/leave");
    samples.ok("POST /v1/peers/{id=a,b}/forget");
    samples.ok("POST /v1/consensus/{group=0}/members", "{'add':'a'}");
    samples.ok("POST /v1/consensus/{group=0}/members", "{'remove':'a'}");
    samples.ok("POST /v1/consensus/{group=0}/transfer", "{'to':'a'}");
    both("DELETE /v1/consensus/{group=0}/transfer");
    both("GET /v1/consensus/leaders");
    samples.ok("PUT /v1/consensus/leaders/zone", "{'zone':'east'}");
    both("DELETE /v1/consensus/leaders/zone");
    peer.call("POST /v1/tokens").json("{'name':'n','role':'read','ttl':'1d'}").expect(201);
    peer.ok("POST /v1/tokens/{name=n}/rotate", "{'overlap':'1h','ttl':'2d'}");
    peer.call("POST /v1/tokens")
        .json(
            "{'name':'s','team':'a','onlyKinds':['a.b'],'mayStart':['c'],'mayNotify':['example.org']}")
        .expect(201);
    peer.ok("GET /v1/tokens");
    peer.ok("PUT /v1/quotas/{team=a}", "{'spaceBytes':1048576,'requestsPerSecond':9}");
    peer.ok("GET /v1/quotas");
    peer.ok("DELETE /v1/tokens/{name=s}");
    peer.ok("DELETE /v1/tokens/{name=n}");
    peer.call("DELETE /v1/keys/{name=n}").expect(409);

    samples.call("POST /v1/backups").expect(201);
    JsonNode manifest = peer.call("POST /v1/backups").expect(201);
    String backup = " /v1/backups/{id=%s}".formatted(manifest.path("id").asText());
    JsonNode file = manifest.at("/files/0");
    peer.ok(
        "GET" + backup + "?peer=%s&file=%s&offset=0".formatted(self, file.get("name").asText()));
    peer.ok("DELETE" + backup);
    samples.ok("GET /v1/backups/pbft?group=a");
    peer.ok("POST /v1/seal/drain");
    peer.ok("POST /v1/seal");
    peer.ok("GET /v1/seal");
    peer.ok("DELETE /v1/seal");
    peer.call("POST /v1/groups/{name=g}/begin").opaque("peers").expect(200);
    peer.call("POST /v1/groups/{name=g}/end").opaque("report").expect(200);
  }

  private void trust() {
    samples.ok("GET /v1/trust");
    samples.ok("GET /v1/trust/list");
    samples.ok("POST /v1/trust/next-key");
    samples.ok("PUT /v1/trust/approval", "{'list':'a'}");
    samples.ok("DELETE /v1/trust/approval");
    peer.call("PUT /v1/trust/approval").json("{'list':1}").expect(400);
    peer.call("GET /v1/trust").expect(409);
  }

  private void refusals() {
    peer.call("POST /v1/tasks").json("{'kind':1}").expect(400);
    peer.call("POST /v1/sessions").json("20").expect(400);
    peer.call("POST /v1/tasks").json("{'id':'t1','kind':'another'}").expect(409);
    peer.call("POST /v1/tasks").body("text/plain", "a").expect(415);
    peer.call("GET /v1/tasks/{id=unknown}").expect(404);
    peer.call("GET /v1/decisions/{id=unknown}").expect(404);
    peer.call("GET /v1/schedules/{name=unknown}").expect(404);
    try (FakePeer starting = FakePeer.start()) {
      starting.become(PeerMode.STARTING);
      RouteRecorder unready = new RouteRecorder(starting.url(), lines, contract);
      unready.call("GET /v1/tasks").expect(503);
      unready.call("GET /v1/ready").expect(503);
      starting.become(PeerMode.READ_ONLY);
      unready.ok("GET /v1/peers");
    }
  }

  private void bounds() {
    peer.call("POST /v1/tasks").body("application/json", " ".repeat((2 << 20) + 1)).expect(413);
    peer.call("GET /v1/tasks?after=" + "a".repeat(70_000)).expect(414);
    peer.call("POST /v1/tasks").header("tracestate", "a".repeat(40_000)).expect(431);
    unrecorded.call("GET /v1/tasks").header("Origin", "https://example.org").expect(403);
  }
}
