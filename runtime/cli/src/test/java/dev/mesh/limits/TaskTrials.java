package dev.mesh.limits;

import static dev.mesh.limits.TrialPeer.claimOf;
import static dev.mesh.limits.TrialPeer.list;
import static dev.mesh.limits.TrialPeer.name;
import static dev.mesh.limits.TrialPeer.object;
import static dev.mesh.limits.TrialPeer.text;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpServer;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;

/** The trials of the fields of a task. */
final class TaskTrials {
  private TaskTrials() {}

  static void payloadAndSignal(TrialPeer peer, Row row) {
    int max = row.number(0);
    peer.handle("both", task -> task.payload().length + " " + task.signal("go").length);

    String now = peer.submit(object("kind", "both", "payload", text(max)));
    String later = peer.submit(object("kind", "both", "payload", text(max)));

    Consumer<String> finish =
        id -> {
          peer.send("POST", "/v1/tasks/%s/signals/go".formatted(id), new byte[max]).expect(200);
          assertEquals(max + " " + max, peer.completes(id));
        };
    finish.accept(now);
    peer.afterRestart(() -> finish.accept(later));
  }

  /** Runs a task whose every field is at its bound, by itself and as a child. */
  static void largestTask(TrialPeer peer, Row row) throws IOException {
    HttpServer listener =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    listener.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    listener.start();
    try {
      String url = "http://127.0.0.1:%d/".formatted(listener.getAddress().getPort());
      Task task = largest(peer, row.number(0)).notifyUrl(URI.create(url + "u".repeat(2_000)));
      peer.handle("parent-of-largest", steps -> "" + steps.run(task).length);
      String parent = peer.enqueue(Task.of("parent-of-largest").id(name("parent", 0, 200)));
      finishLargest(peer, task, parent + ":1");
      assertEquals("" + row.number(0), peer.completes(parent));
      finishLargest(peer, task, peer.enqueue(task.id(name("largest", 0, 200))));
    } finally {
      listener.stop(0);
    }
  }

  private static Task largest(TrialPeer peer, int payloadBytes) {
    List<String> before =
        peer.enqueue(Task.MAX_AFTER, i -> Task.of("echo").id(name("before", i, 200)));
    return Task.of(name("largest", 0, 100))
        .payload(text(payloadBytes))
        .after(before.toArray(String[]::new))
        .capabilities(list(Task.MAX_CAPABILITIES, i -> name("c", i, 100) + ":required:100"))
        .group(name("group", 0, 100))
        .limit(name("limit", 0, 100), Integer.MAX_VALUE, Duration.ofDays(1))
        .traceparent("00-%s-%s-01".formatted("a".repeat(32), "b".repeat(16)), traceState())
        .priority(Task.MAX_PRIORITY)
        .retries(Task.MAX_RETRIES);
  }

  private static String traceState() {
    return String.join(",", list(8, i -> "k" + i + "=" + "v".repeat(252)));
  }

  private static void finishLargest(TrialPeer peer, Task task, String id) {
    ObjectNode claim = claimOf(task.kind());
    claim.putPOJO("capabilities", list(Task.MAX_CAPABILITIES, i -> name("c", i, 100)));
    JsonNode run = peer.claim(claim);
    assertEquals(Task.MAX_AFTER, run.get("predecessors").size());
    peer.report(run, "result", "result", run.get("payload")).expect(200);
    assertEquals(task.payload().length(), peer.completes(id).length());
    peer.completes(id + Task.NOTIFY_SUFFIX);
  }

  static void result(TrialPeer peer, Row row) {
    int max = row.number(0);
    peer.handle("result", task -> text(HandlerTrials.numberIn(task)));

    assertEquals(max, peer.completes(peer.enqueue(Task.of("result", max))).length());
    assertEquals(max + 1, peer.completes(peer.enqueue(Task.of("result", max + 1))).length());

    String id = peer.enqueue(Task.of("outside-result"));
    JsonNode run = peer.claim(claimOf("outside-result"));
    peer.report(run, "result", "result", text(max + 1)).expect(200);
    assertEquals(max + 1, peer.completes(id).length());
  }

  static void priorityAndRetries(TrialPeer peer, Row row) {
    range(peer, row.number(0), row.number(1), it -> object("priority", it));
    range(peer, row.number(2), row.number(3), it -> object("retries", it));
  }

  static void allRetries(TrialPeer peer, Row row) {
    int max = row.number(3);
    peer.handle(
        "hopeless",
        task -> {
          throw new IllegalStateException("語".repeat(2_000));
        });
    Duration pause = Duration.ofMillis(1);
    String id = peer.enqueue(Task.of("hopeless").retries(max).backoff(pause, pause));

    assertEquals(max + 1, peer.ends("failed", id).get("attempt").asInt());
  }

  static void timeoutAndBackoff(TrialPeer peer, Row row) {
    peer.refuses(400, object("kind", "echo", "timeout", duration(row.millis(0) - 1)));
    peer.refuses(400, object("kind", "echo", "timeout", duration(row.millis(1) + 1)));
    peer.completes(peer.submit(object("kind", "echo", "timeout", duration(row.millis(1)))));
    String slow =
        peer.submit(object("kind", "sleep", "payload", "1h", "timeout", duration(row.millis(0))));
    peer.fails(slow, "time-out");

    range(
        peer,
        row.millis(2),
        row.millis(3),
        it -> object("backoff", object("first", duration(it), "longest", duration(it))));
  }

  static void period(TrialPeer peer, Row row) {
    range(
        peer,
        row.millis(0),
        row.millis(1),
        it -> object("limit", object("key", "per" + it, "max", 1, "per", duration(it))));
  }

  static void capabilities(TrialPeer peer, Row row) {
    int max = row.number(0);
    range(
        peer,
        row.number(1),
        row.number(2),
        it -> object("capabilities", list(max, i -> name("c", i, 100) + ":preferred:" + it)));
    peer.refuses(400, object("kind", "echo", "capabilities", list(max + 1, i -> "c" + i)));
  }

  static void avoidedPeers(TrialPeer peer, Row row) {
    IntFunction<Task> avoiding =
        count -> {
          Task plain = Task.of("echo");
          List<String> peers = list(count, i -> name("peer", i, 100));
          return new Task(
              plain.id(),
              plain.kind(),
              plain.payload(),
              new Task.PeerChoice(List.of(), Task.Placement.AUCTION, peers, Optional.empty()),
              plain.priority(),
              plain.timing(),
              plain.relations(),
              plain.retries());
        };
    peer.completes(peer.enqueue(avoiding.apply(row.number(0))));
    assertThrows(InvalidTaskException.class, () -> avoiding.apply(row.number(0) + 1));
  }

  static void predecessors(TrialPeer peer, Row row) {
    int max = row.number(0);
    List<String> ids = peer.enqueue(max + 1, i -> Task.of("echo").id(name("after", i, 200)));
    for (String field : List.of("after", "afterAny")) {
      peer.completes(peer.submit(object("kind", "echo", field, ids.subList(0, max))));
      peer.refuses(400, object("kind", "echo", field, ids));
    }
  }

  /** One peer cannot agree with others, so the accepted tasks end by a cancel. */
  static void agreement(TrialPeer peer, Row row) {
    for (int peers : List.of(row.number(0), row.number(1))) {
      String id = peer.submit(agreed(peers, peers / 2 + 1));
      peer.send("DELETE", "/v1/tasks/" + id).expect(200);
      peer.ends("cancelled", id);
      peer.refuses(400, agreed(peers, peers / 2));
    }
    peer.refuses(400, agreed(row.number(0) - 1, row.number(0) - 1));
    peer.refuses(400, agreed(row.number(1) + 1, row.number(1) + 1));
  }

  private static ObjectNode agreed(int peers, int matching) {
    return object("kind", "echo", "agree", object("of", peers, "matching", matching));
  }

  static void shownSuccessors(TrialPeer peer, Row row) {
    int max = row.number(0);
    String awaited = peer.enqueue(Task.of("awaited"));
    List<String> successors =
        peer.enqueue(max + 1, i -> Task.of("echo").id(name("successor", i, 200)).after(awaited));

    assertEquals(max, peer.get("/v1/tasks/" + awaited).get("awaitedBy").size());
    peer.afterRestart(() -> {
      assertEquals(max, peer.get("/v1/tasks/" + awaited).get("awaitedBy").size());
      peer.report(peer.claim(claimOf("awaited")), "result", "result", "done").expect(200);
      successors.forEach(peer::completes);
    });
  }

  /** Checks that tasks with the lowest and the highest value complete, and others get 400. */
  private static void range(TrialPeer peer, long min, long max, Function<Long, ObjectNode> fields) {
    peer.completes(peer.submit(fields.apply(min).put("kind", "echo")));
    peer.completes(peer.submit(fields.apply(max).put("kind", "echo")));
    peer.refuses(400, fields.apply(min - 1).put("kind", "echo"));
    peer.refuses(400, fields.apply(max + 1).put("kind", "echo"));
  }

  static String duration(long millis) {
    return Duration.ofMillis(millis).toString();
  }
}
