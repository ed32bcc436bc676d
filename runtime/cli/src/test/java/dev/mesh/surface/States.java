package dev.mesh.surface;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.Main;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Leads keys, tenants, tags, large values, streams, replies and votes through their states, and
 * returns the lines of {@code states.txt}. Unlike {@code routes.txt}, that list says which fields
 * and codes each state has.
 */
final class States {
  /** The fields whose values programs compare with constants. */
  private static final List<String> CODES =
      List.of("status", "type", "blocked", "gap", "end", "existing", "serialMode", "protocol");

  /** The fields of a task that depend on timing. {@code routes.txt} has them. */
  private static final List<String> VOLATILE = List.of("why", "whyCode", "history", "steps");

  private static final String LARGE = ".".repeat(300_000);

  private final Set<String> lines = new TreeSet<>();
  private final String url;
  private final Contract contract;
  private final RouteRecorder peer;

  States(String url, Contract contract) {
    this.url = url;
    this.contract = contract;
    this.peer = new RouteRecorder(url, new HashSet<>(), contract);
  }

  Set<String> visit() {
    keys();
    modes();
    keyedChild();
    tenantsAndTags();
    largeValues();
    streams();
    replies();
    votes();
    return lines;
  }

  private void keys() {
    noteKey("unknown key");
    submit("'id':'one','kind':'s-key','serialKey':'s','serialTtl':'1h'");
    JsonNode run = claim("s-key");
    note("claim of a head", run);
    noteKey("key with a head");
    end(run, "'steps':[{'name':'note:key','value':'7'}],'result':1");
    noteKey("idle key with a time to live");

    submit("'id':'two','kind':'s-key','serialKey':'s'");
    run = claim("s-key");
    submit("'id':'three','kind':'s-next','serialKey':'s'");
    noteKey("key with a queue");
    noteTask("task behind a head", "s~three");
    end(run, "'error':'no'");
    noteKey("blocked key");
    noteTask("head that blocks", "s~two");
    note("skip", peer.ok("POST /v1/tasks/{id=s~two}/skip"));
    note("retry after a skip", peer.call("POST /v1/tasks/{id=s~two}/retry").expect(409));
    end(claim("s-next"), "'steps':[{'name':'note:key','valueBase64':'/w=='}],'result':1");
    noteKey("idle key with bytes");
  }

  private void noteKey(String state) {
    note(state, peer.ok("GET /v1/serial-keys/{key=s}"));
    notePrinted(state, "serial", "s");
  }

  private void modes() {
    for (String mode : List.of("debounce", "singleton")) {
      for (String id : List.of("first", "second")) {
        submit("'id':'%s','kind':'s-mode','serialKey':'%s','serialMode':'%<s'".formatted(id, mode));
      }
      // The leader ends a superseded task in an entry of its own, after it has answered.
      awaitTask(mode + (mode.equals("debounce") ? "~first" : "~second"), it -> it.has("ended"));
      noteTask("first of " + mode, mode + "~first");
      noteTask("second of " + mode, mode + "~second");
    }
  }

  private void keyedChild() {
    submit("'id':'s-parent','kind':'s-parent'");
    String child = "{'name':'child:c','check':'c','task':{'kind':'s-child','serialKey':'s-other'}}";
    end(claim("s-parent"), "'steps':[%s],'waitFor':['child:c']".formatted(child));
    JsonNode run = claim("s-child");
    note("claim of a keyed child", run);
    end(run, "'result':1");
    JsonNode standIn = awaitTask("s-parent:c", it -> it.has("result"));
    note("ended stand-in", standIn);
    lines.add("ended stand-in | kind = " + standIn.path("kind").asText());
  }

  private void tenantsAndTags() {
    submit(
        """
        'id':'s-fair','kind':'s-fair','fairTenant':'s','fairWeight':2,'tags':{'order':'s'},
        'limits':[{'key':'s-one','max':1},{'key':'s-rate','max':9,'per':'1s'}]\
        """);
    noteTask("waiting task of a tenant", "s-fair");
    note("tenants", peer.ok("GET /v1/tenants"));
    JsonNode run = claim("s-fair");
    note("claim of a tenant's task", run);
    end(
        run,
        "'steps':[{'name':'note:tag:stage','value':'a'},{'name':'state:','value':1}],'result':1");
    note("ended task by its tag", peer.ok("GET /v1/tasks?tag=order=s&withState=true").get(0));
    note(
        "task with invalid tags",
        peer.call("POST /v1/tasks").json("{'kind':'s-mode','tags':[1]}").exchange().json());
  }

  private void largeValues() {
    JsonNode reference =
        peer.call("POST /v1/tasks/{id=s-large}/values?kind=s-large")
            .body("text/plain", LARGE)
            .expect(200);
    note("stored value", reference);
    submit("'id':'s-large','kind':'s-large','payload':" + reference);
    String steps = "{'name':'large','value':%s},{'name':'bytes','valueBase64':'/w=='}";
    end(
        claim("s-large"),
        "'steps':[%s],'result':%s".formatted(steps.formatted(reference), reference));
    JsonNode task =
        peer.call("GET /v1/tasks/{id=s-large}").header("Mesh-Values", "references").expect(200);
    note("large result as a reference", JsonShape.parse(task.path("result").asText()));
    noteTask("task with a large result", "s-large");

    submit("'id':'s-long','kind':'s-long','afterAny':['s-large']");
    JsonNode run = claim("s-long");
    note("claim after a large result", run);
    for (int i = 0; i < 6; i++) {
      store(run, "{'name':'step-%d','value':'%s'}".formatted(i, LARGE.substring(100_000)));
    }
    store(run, "{'name':'bytes','valueBase64':'/w=='}");
    note("long history with a large value", peer.ok("GET /v1/tasks/{id=s-long}/history"));
    notePrinted("long history with a large value", "history", "s-long");
  }

  private void streams() {
    submit("'id':'s-stream','kind':'s-stream'");
    noteStream("empty stream");
    JsonNode run = claim("s-stream");
    store(
        run,
        "{'name':'note:chunk:1:say','value':'a'},{'name':'note:chunk:2:','valueBase64':'/w=='}");
    noteStream("open stream");
    peer.ok("POST /v1/tasks/{id=s-stream}/return", "{'token':%s}".formatted(run.get("token")));
    end(claim("s-stream"), "'steps':[{'name':'say'}],'error':'no'");
    noteEndedStream("failed stream with a reset");

    peer.ok("POST /v1/tasks/{id=s-stream}/retry");
    run = claim("s-stream");
    for (int i = 1; i <= 80; i++) {
      store(
          run, "{'name':'note:chunk:%d:more','value':'%s'}".formatted(i, LARGE.substring(235_000)));
    }
    end(run, "'steps':[{'name':'more'}],'result':1");
    noteEndedStream("completed stream with a gap");
  }

  private void noteStream(String state) {
    note(state, peer.ok("GET /v1/tasks/{id=s-stream}/stream?wait=1ms"));
  }

  private void noteEndedStream(String state) {
    noteStream(state);
    notePrinted(state, "stream", "s-stream");
    Set<String> events = new HashSet<>();
    new RouteRecorder(url, events, contract).ok("GET /v1/tasks/{id=s-stream}/stream");
    events.stream()
        .filter(it -> it.contains("| 200 event"))
        .forEach(it -> lines.add(state + " |" + it.substring(it.indexOf(" event"))));
  }

  private void replies() {
    String start = "POST /v1/tasks/{id=s-desk}/signals/{name=ask}/start?id=";
    String body = "{'task':{'kind':'s-desk'},'valueBase64':'MQ=='}";
    note("signal that starts its task", peer.ok(start + "text", body));
    note("signal to an open task", peer.ok(start + "bytes", body));
    note("open request", ask("dropped", "1ms", 202));
    JsonNode run = claim("s-desk");
    store(
        run,
        """
        {'name':'taken:signal:ask'},{'name':'reply:signal:ask','value':'yes'},
        {'name':'taken:signal:ask:2'},{'name':'reply:signal:ask:2','valueBase64':'/w=='},
        {'name':'taken:signal:ask:3'}\
        """);
    note("reply with a text", ask("text", "60s", 200));
    note("reply with bytes", ask("bytes", "60s", 200));
    end(run, "'continueAsNew':{'payload':'p','taken':['signal:ask:3']}");
    note("request of an earlier life", ask("dropped", "60s", 410));
    end(claim("s-desk"), "'result':1");
    note("reply after the end", ask("text", "60s", 200));
    note("request after the end", ask("late", "60s", 409));
  }

  private JsonNode ask(String id, String wait, int status) {
    return peer.call(
            "POST /v1/tasks/{id=s-desk}/signals/{name=ask}?id=%s&wait=%s".formatted(id, wait))
        .body("text/plain", "1")
        .expect(status);
  }

  private void votes() {
    for (String end : List.of("approved", "rejected", "expired", "cancelled")) {
      String id = "s-" + end;
      String vote = "{'question':'q','voters':['v'],'needed':1,'withinMillis':%d}";
      int millis = end.equals("expired") ? 1 : 600_000;
      submit("'id':'%s','kind':'mesh.vote','payload':%s".formatted(id, vote.formatted(millis)));
      JsonNode state = awaitTask(id, it -> it.has("state")).get("state");
      note("state of a vote", state);
      String decision = "/v1/decisions/{id=%s}".formatted(state.path("decision").asText());
      if (end.equals("cancelled")) {
        note("decision of an open vote", peer.ok("GET " + decision));
        peer.ok("DELETE /v1/tasks/{id=%s}".formatted(id));
      } else {
        if (!end.equals("expired")) {
          String ballot = "{'voter':'v','approve':%b}".formatted(end.equals("approved"));
          peer.ok("POST " + decision + "/votes", ballot);
        }
        String result = awaitTask(id, it -> it.has("result")).get("result").asText();
        note(end + " vote", JsonShape.parse(result));
      }
      note("decision of the " + end + " vote", peer.ok("GET " + decision + "?wait=60s"));
    }
  }

  private void submit(String fields) {
    peer.call("POST /v1/tasks").json("{" + fields + "}").expect(202);
  }

  private JsonNode claim(String kind) {
    String claim = "{'worker':'w','kinds':['%s'],'wait':'60s','lease':'1h'}";
    return peer.ok("POST /v1/work", claim.formatted(kind)).required(0);
  }

  private void store(JsonNode run, String steps) {
    report(run, "steps", "'steps':[" + steps + "]");
  }

  private void end(JsonNode run, String fields) {
    report(run, "result", fields);
  }

  private void report(JsonNode run, String route, String fields) {
    peer.ok(
        "POST /v1/tasks/{id=%s}/%s".formatted(run.get("id").asText(), route),
        "{'token':%s,%s}".formatted(run.get("token"), fields));
  }

  private JsonNode awaitTask(String id, Predicate<JsonNode> isWanted) {
    return await()
        .pollDelay(Duration.ZERO)
        .until(() -> peer.ok("GET /v1/tasks/{id=%s}".formatted(id)), isWanted);
  }

  private void noteTask(String state, String id) {
    note(state, peer.ok("GET /v1/tasks/{id=%s}".formatted(id)));
  }

  private void notePrinted(String state, String command, String argument) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    String[] words = {command, argument, "--json", "--mesh=" + url};
    Main.execute(new PrintWriter(out, true), new PrintWriter(err, true), words);
    assertFalse(out.toString().isEmpty(), err::toString);
    out.toString().lines().forEach(it -> note(state + ", mesh " + command, JsonShape.parse(it)));
  }

  private void note(String state, JsonNode answer) {
    ((ObjectNode) answer).remove(VOLATILE);
    JsonShape.describe(answer, field -> lines.add(state + " | " + field));
    for (String code : CODES) {
      answer.findValuesAsText(code).stream()
          .filter(value -> !value.startsWith("task:")) // the type of a decision has an id
          .forEach(value -> lines.add("%s | %s = %s".formatted(state, code, value)));
    }
    if (answer.has("message")) {
      lines.add(state + " | error = " + answer.path("error").asText());
    }
  }
}
