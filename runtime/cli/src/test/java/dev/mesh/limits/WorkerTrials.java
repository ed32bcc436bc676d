package dev.mesh.limits;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.limits.TaskTrials.duration;
import static dev.mesh.limits.TrialPeer.claimOf;
import static dev.mesh.limits.TrialPeer.join;
import static dev.mesh.limits.TrialPeer.list;
import static dev.mesh.limits.TrialPeer.name;
import static dev.mesh.limits.TrialPeer.object;
import static dev.mesh.limits.TrialPeer.text;
import static dev.mesh.limits.TrialPeer.until;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.task.Task;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/** The trials of the routes for workers outside the mesh. */
final class WorkerTrials {
  private static final int LARGE = 256 * 1024;

  private WorkerTrials() {}

  static void losses(TrialPeer peer, Row row) {
    int max = row.number(0);
    String doomed = peer.enqueue(Task.of("doomed"));
    String survivor = peer.enqueue(Task.of("survivor"));
    for (int lost = 0; lost < max; lost++) {
      JsonNode opened = peer.send("POST", "/v1/sessions", object("timeout", "10m")).expect(201);
      String session = opened.get("id").asText();
      for (String kind : lost < max - 1 ? List.of("doomed", "survivor") : List.of("doomed")) {
        peer.claim(claimOf(kind).put("session", session).without("lease"));
      }
      peer.send("DELETE", "/v1/sessions/" + session);
    }

    peer.fails(doomed, max + " workers were lost");
    peer.report(peer.claim(claimOf("survivor")), "result", "result", "done").expect(200);
    peer.completes(survivor);
  }

  /** Fails a task again and again, and retries it by hand. */
  static void earlierAttempts(TrialPeer peer, Row row) {
    int first = row.number(0);
    int kept = first + row.number(1);
    String id = peer.enqueue(Task.of("attempts"));
    List<String> errors = list(kept + 1, i -> name("", i, 4) + "語".repeat(row.number(2) - 4));
    for (String error : errors) {
      assertEquals(errors.subList(0, errors.indexOf(error)), notes(peer.get("/v1/tasks/" + id)));
      String sent = errors.indexOf(error) == kept ? error + "cut" : error;
      peer.report(peer.claim(claimOf("attempts")), "result", "error", sent).expect(200);
      join(peer.tasks().retry(id));
    }
    peer.report(peer.claim(claimOf("attempts")), "result", "result", "done").expect(200);
    JsonNode ended = peer.ends("completed", id);

    List<String> expected = new ArrayList<>(errors);
    expected.set(kept, errors.get(kept) + "...");
    expected.remove(first);
    assertEquals(expected, notes(ended));
    assertHas("1 attempt is no longer listed", ended.get("history"));
  }

  private static List<String> notes(JsonNode task) {
    return task.get("history").findValuesAsText("note").stream()
        .filter(it -> it.contains("語"))
        .toList();
  }

  static void tasksInAClaim(TrialPeer peer, Row row) {
    int max = row.number(0);
    peer.send("POST", "/v1/work", claimOf("claimed").put("max", max + 1)).expect(400);
    peer.enqueue(max + 1, i -> Task.of("claimed").id(name("claimed", i, 200)));
    assertEquals(max, claimAndComplete(peer, "claimed", max));

    peer.enqueue(3, i -> Task.of("claimed-large").payload(text(LARGE - 1_024)));
    assertEquals(2, claimAndComplete(peer, "claimed-large", max));
  }

  private static int claimAndComplete(TrialPeer peer, String kind, int max) {
    JsonNode runs = peer.send("POST", "/v1/work", claimOf(kind).put("max", max)).expect(200);
    sendResults(peer, list(runs.size(), runs::get), "done").expect(200);
    peer.completes(runs.get(runs.size() - 1).get("id").asText());
    return runs.size();
  }

  static void resultsInAClaim(TrialPeer peer, Row row) {
    int max = row.number(0);
    peer.enqueue(max + 1, i -> Task.of("results").id(name("results", i, 200)));
    List<JsonNode> runs = new ArrayList<>();
    while (runs.size() <= max) {
      peer.send("POST", "/v1/work", claimOf("results").put("max", 50))
          .expect(200)
          .forEach(runs::add);
    }
    String result = "r".repeat(16 * 1024);

    sendResults(peer, runs, result).expect(400);
    sendResults(peer, runs.subList(0, max), result).expect(200);
    assertEquals(result, peer.completes(runs.get(max - 1).get("id").asText()));
    sendResults(peer, runs.subList(max, max + 1), result).expect(200);
  }

  /**
   * A few reports, drawn at random, have a stale token. Each of the others must count all the same.
   */
  static void reportsInARequest(TrialPeer peer, Row row) {
    int max = row.number(0);
    peer.enqueue(2 * max + 1, i -> Task.of("reports").id(name("reports", i, 200)));
    List<JsonNode> runs = new ArrayList<>();
    while (runs.size() <= 2 * max) {
      peer.send("POST", "/v1/work", claimOf("reports").put("max", 50))
          .expect(200)
          .forEach(runs::add);
    }
    Set<Integer> stale = new Random(1).ints(6, 0, 2 * max).boxed().collect(Collectors.toSet());
    List<ObjectNode> reports =
        list(
            runs.size(),
            i ->
                object(
                    "id",
                    runs.get(i).get("id"),
                    "token",
                    runs.get(i).get("token").asLong() + (stale.contains(i) ? 1 : 0)));
    List<ObjectNode> running =
        list(
            max + 1,
            i ->
                reports
                    .get(i)
                    .deepCopy()
                    .<ObjectNode>setAll(
                        object("steps", List.of(object("name", "s", "value", "v")))));
    List<ObjectNode> results =
        list(max + 1, i -> reports.get(max + i).deepCopy().put("result", "r" + i));

    peer.send("POST", "/v1/work/reports", object("running", running)).expect(400);
    peer.send("POST", "/v1/work/reports", object("results", results)).expect(400);
    JsonNode refused =
        peer.send(
                "POST",
                "/v1/work/reports",
                object("running", running.subList(0, max), "results", results.subList(0, max)))
            .expect(409)
            .get("refused");
    assertEquals(
        stale.stream().map(i -> runs.get(i).get("id")).collect(Collectors.toSet()),
        Set.copyOf(refused.findValues("id")));
    for (int i = 0; i < 2 * max; i++) {
      String id = runs.get(i).get("id").asText();
      JsonNode task = peer.send("GET", "/v1/tasks/" + id, object()).expect(200);
      assertEquals(!stale.contains(i), task.has(i < max ? "steps" : "result"), id);
    }
    for (JsonNode run : runs) {
      peer.send("DELETE", "/v1/tasks/" + run.get("id").asText(), object()).expect(200);
    }
  }

  private static TrialPeer.Answer sendResults(TrialPeer peer, List<JsonNode> runs, String result) {
    List<ObjectNode> results =
        runs.stream()
            .map(it -> object("id", it.get("id"), "token", it.get("token"), "result", result))
            .toList();
    return peer.send(
        "POST", "/v1/work", object("worker", "w", "kinds", List.of("none"), "results", results));
  }

  static void report(TrialPeer peer, Row row) {
    int half = row.number(0) / 2;
    String id = peer.enqueue(Task.of("report"));
    JsonNode run = peer.claim(claimOf("report"));
    List<ObjectNode> steps = list(1, i -> object("name", "s", "value", text(half)));

    peer.report(run, "result", "steps", steps, "result", text(half + half / 8)).expect(400);
    peer.report(run, "result", "steps", steps, "result", text(half)).expect(200);
    assertEquals(half, peer.completes(id).length());
  }

  static void awaitedEntries(TrialPeer peer, Row row) {
    int max = row.number(1);
    String id = peer.enqueue(Task.of("waiting"));
    JsonNode run = peer.claim(claimOf("waiting"));
    List<String> signals = list(max + 1, i -> "signal:" + name("s", i, 100));

    peer.report(run, "result", "waitFor", signals).expect(400);
    peer.report(run, "result", "waitFor", signals.subList(0, max)).expect(200);
    peer.afterRestart(() -> {
      join(peer.tasks().signal(id, name("s", max - 1, 100), new byte[0]));
      peer.report(peer.claim(claimOf("waiting")), "result", "result", "woken").expect(200);
      peer.completes(id);
    });
  }

  /** Sends the largest report that is accepted, of children that are large without a payload. */
  static void reportOfChildren(TrialPeer peer, Row row) {
    List<String> before = peer.enqueue(Task.MAX_AFTER, i -> Task.of("echo").id(name("r", i, 60)));
    String id = peer.enqueue(Task.of("reporter"));
    JsonNode run = peer.claim(claimOf("reporter"));
    ObjectNode child = object("kind", "echo", "after", before, "group", "reported");
    IntFunction<ObjectNode> start = i -> object("name", "child:c" + i, "task", child, "check", "c");
    int count = 300;
    while (peer.report(run, "steps", "steps", list(count, start)).status() == 400) {
      count -= count / 10 + 1;
    }

    assertTrue(count * Task.MAX_AFTER * 60 > row.number(0) / 2, count + " children");
    peer.report(run, "result", "result", "done").expect(200);
    peer.completes(id);
    join(peer.tasks().awaitGroup("reported", TrialPeer.PATIENCE));
    assertEquals(count, peer.get("/v1/groups/reported").findValue("completed").asInt());
    peer.completes(id + ":c" + (count - 1));
  }

  static void predecessorsInAClaim(TrialPeer peer, Row row) {
    int count = row.number(0) / LARGE;
    Task large = Task.of("echo").payload("p".repeat(LARGE - 100));
    List<String> before = peer.enqueue(count, i -> large.id("predecessor" + i));
    List<String> ids =
        peer.enqueue(3, i -> Task.of("successor").after(before.toArray(String[]::new)));
    until(() -> peer.get("/v1/tasks/" + before.get(count - 1)).has("result"));
    until(() -> before.stream().noneMatch(it -> peer.get("/v1/tasks/" + it).has("awaitedBy")));

    JsonNode alone = peer.claim(claimOf("successor"));
    assertEquals(count, alone.get("predecessors").findValues("result").size());
    List<JsonNode> runs = new ArrayList<>(List.of(alone));
    while (runs.size() < ids.size()) {
      JsonNode answer = peer.send("POST", "/v1/work", claimOf("successor").put("max", 2)).json();
      assertTrue(answer.findValues("result").size() <= count);
      answer.forEach(runs::add);
    }
    for (JsonNode run : runs) {
      assertTrue(run.path("predecessors").size() == count || run.has("morePredecessors"));
    }
    sendResults(peer, runs, "done").expect(200);
    ids.forEach(peer::completes);
  }

  static void lease(TrialPeer peer, Row row) {
    String id = peer.enqueue(Task.of("leased"));
    for (long millis : List.of(row.millis(0) - 1, row.millis(1) + 1)) {
      peer.send("POST", "/v1/work", claimOf("leased").put("lease", duration(millis))).expect(400);
    }
    JsonNode lapsed = peer.claim(claimOf("leased").put("lease", duration(row.millis(0))));

    peer.afterRestart(() -> {
      JsonNode run = peer.claim(claimOf("leased").put("lease", duration(row.millis(1))));
      peer.report(lapsed, "result", "result", "late").expect(409);
      peer.report(run, "result", "result", "done").expect(200);
      assertEquals("done", peer.completes(id));
    });
  }
}
