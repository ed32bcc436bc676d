package dev.mesh.teams;

import static dev.mesh.teams.User.quote;
import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * The drawn work of one team. All teams use the same names behind their prefixes, and each name and
 * value has the team's name as a mark. The trace has only what does not depend on timing.
 */
final class Program {
  private static final int STATEMENTS = 14;
  private static final String SHARED_LARGE = "equal in all teams ".repeat(15_000);

  private final String team;
  private final String kind;
  private final User app;
  private final User limited;
  private final Random random;
  private final List<String> trace = new ArrayList<>();
  private int count;

  Program(String team, User app, User limited, long seed) {
    this.team = team;
    this.kind = team + ".job";
    this.app = app;
    this.limited = limited;
    this.random = new Random(seed);
  }

  /** Runs each sort of statement once in a drawn order, and returns the trace without the marks. */
  List<String> run() {
    List<Runnable> statements =
        new ArrayList<>(
            List.of(
                this::task,
                this::agent,
                this::children,
                this::keys,
                this::predecessor,
                this::request,
                this::stream,
                this::cancel,
                this::retry,
                this::schedule,
                this::lock,
                this::memory,
                this::vote,
                this::mail));
    for (int i = 0; i < STATEMENTS; i++) {
      statements.remove(random.nextInt(statements.size())).run();
      lists();
    }
    return trace.stream().map(it -> it.replace(team, "TEAM")).toList();
  }

  private String newName() {
    return team + ".n" + count++;
  }

  private String oneOf(String sort) {
    return team + "." + sort + random.nextInt(2);
  }

  private String small() {
    return team + "-" + random.nextInt(1000);
  }

  private User worker() {
    return random.nextBoolean() ? app : limited;
  }

  /** Returns a small value, or the reference of a large one. */
  private String value(User sender, String id) {
    return switch (random.nextInt(3)) {
      case 0 -> quote(small());
      case 1 -> sender.upload(id, kind, SHARED_LARGE);
      default -> sender.upload(id, kind, SHARED_LARGE + small());
    };
  }

  private void note(JsonNode json, String... pointers) {
    for (String pointer : pointers) {
      JsonNode it = json.at(pointer);
      trace.add(pointer + "=" + it.toString().replace(SHARED_LARGE, "LARGE"));
    }
  }

  private String submit() {
    String id = newName();
    List<String> fields = new ArrayList<>(List.of("payload: " + value(app, id)));
    for (String it :
        List.of(
            "group: " + oneOf("group"),
            "fairTenant: " + oneOf("tenant"),
            "limit { max: 1, key: %s }".formatted(oneOf("limit")),
            "tags.colour: red")) {
      if (random.nextBoolean()) {
        fields.add(it);
      }
    }
    return app.submit(id, kind, String.join(", ", fields));
  }

  /** Claims the team's next task, which is the only one that is ready. */
  private JsonNode next(User worker) {
    JsonNode task = worker.post("/v1/work", "kinds: [%s], wait: 30s".formatted(kind)).ok().path(0);
    note(task, "/payload", "/predecessors");
    for (JsonNode entry : task.path("steps")) {
      if (!entry.path("name").asText().startsWith("sent:")) { // a checksum of a marked value
        note(entry, "/name", "/value");
      }
    }
    return task;
  }

  private void completeNext() {
    User worker = worker();
    complete(worker, next(worker));
  }

  private void complete(User worker, JsonNode task) {
    String id = task.path("id").asText();
    worker.report(task, "result", "result: " + value(worker, id)).ok();
    note(app.ended(id), "/status", "/result");
  }

  private String task() {
    String id = submit();
    completeNext();
    return id;
  }

  private void agent() {
    String id = newName();
    app.tool("task_submit", "id: %s, payload: %s".formatted(id, small())).ok();
    note(app.tool("task_ready", "").ok(), "/ready/0/id", "/ready/1");
    JsonNode task = app.tool("task_claim", "wait: 30s").ok().path("task");
    note(task, "/id", "/payload");
    note(app.tool("task_ready", "").ok(), "/ready", "/note");
    String result = "id: %s, token: %s, result: %s".formatted(id, task.path("token"), small());
    app.tool("task_complete", result).ok();
    note(app.tool("task_status", "id: " + id).ok(), "/status", "/result");
  }

  private void children() {
    String id = app.submit(newName(), kind, "");
    User worker = worker();
    JsonNode parent = next(worker);
    String key = random.nextBoolean() ? "serialKey: " + oneOf("key") : "";
    String child = "{ name: \"child:c\", check: c, task { kind: %s, payload: %s, %s } }";
    String steps = child.formatted(kind, value(worker, id), key);
    worker.report(parent, "result", "waitFor: [\"child:c\"], steps: [%s]".formatted(steps)).ok();
    completeNext();
    completeNext();
  }

  private void keys() {
    String key = oneOf("key");
    app.submit(newName(), kind, "serialKey: " + key);
    app.submit(newName(), kind, "serialKey: " + key);
    for (int i = 0; i < 2; i++) {
      User worker = worker();
      String state = "result: a, steps: [{ name: \"note:key\", value: %s }]".formatted(small());
      worker.report(next(worker), "result", state).ok();
    }
  }

  private void predecessor() {
    app.submit(newName(), kind, "after: [%s]".formatted(task()));
    completeNext();
  }

  private void request() {
    String id = submit();
    String route = "/v1/tasks/%s/signals/ask?id=1".formatted(id);
    String question = value(app, id);
    app.send("POST", route, question).ok();
    User worker = worker();
    JsonNode task = next(worker);
    String reply = "steps: [{ name: \"reply:signal:ask\", value: %s }]".formatted(small());
    worker.report(task, "steps", reply).ok();
    note(app.send("POST", route + "&wait=30s", question).ok(), "/reply");
    complete(worker, task);
  }

  private void stream() {
    String id = submit();
    User worker = worker();
    JsonNode task = next(worker);
    String chunk = "steps: [{ name: \"note:chunk:1:\", value: %s }]".formatted(small());
    worker.report(task, "steps", chunk).ok();
    note(app.get("/v1/tasks/%s/stream?wait=30s".formatted(id)).ok(), "/events/0/text");
    complete(worker, task);
  }

  private void cancel() {
    String group = newName();
    String id = app.submit(newName(), kind, "group: " + group);
    switch (random.nextInt(3)) {
      case 0 -> worker().delete("/v1/tasks/" + id).ok();
      case 1 -> worker().tool("task_cancel", "id: " + id).ok();
      default -> app.delete("/v1/groups/" + group).ok();
    }
    note(app.ended(id), "/status");
  }

  private void retry() {
    String id = submit();
    User worker = worker();
    worker.report(next(worker), "result", "permanent: true, error: " + small()).ok();
    note(app.ended(id), "/status", "/error");
    worker().post("/v1/tasks/%s/retry".formatted(id), "").ok();
    completeNext();
  }

  private void schedule() {
    String route = "/v1/schedules/" + team + ".nightly";
    String fields = "when: \"0 0 29 2 *\", task { kind: %s, payload: %s }".formatted(kind, small());
    app.post(route + "?method=PUT", fields).ok();
    app.post(route + "/run", "").ok();
    completeNext();
  }

  private void lock() {
    JsonNode session = app.post("/v1/sessions", "timeout: 10m, owner: " + team).ok().path("id");
    String lock = "/v1/locks/" + oneOf("lock");
    app.post(lock, "session: " + session).ok();
    note(app.get(lock).ok(), "/holders/0/owner", "/holders/1", "/waiting");
  }

  private void memory() {
    String namespace = "/v1/memory/" + oneOf("space");
    app.send("PUT", namespace + "/k", small()).ok();
    app.post(namespace, "write: [{ key: l, value: %s }]".formatted(small())).ok();
    note(app.get(namespace).ok(), "/entries/0/value", "/entries/1/value", "/entries/2");
  }

  private void vote() {
    String id = app.submit(newName(), kind, "");
    String child =
        """
        steps: [{ name: "child:v", check: v, task { kind: mesh.vote, payload {
          question: %s, voters: [%s], needed: 1, withinMillis: 600000 } } }]\
        """;
    User worker = worker();
    JsonNode parent = next(worker);
    worker.report(parent, "steps", child.formatted(small(), limited.name())).ok();
    JsonNode open =
        await()
            .pollInterval(Duration.ofMillis(10))
            .atMost(scaledSeconds(30))
            .until(() -> limited.get("/v1/decisions").ok(), it -> !it.isEmpty());
    note(open, "/0/body", "/1");
    String votes = "/v1/decisions/%s/votes".formatted(open.at("/0/id").asText());
    note(limited.post(votes, "approve: " + random.nextBoolean()).ok(), "/status");
    note(app.ended(id + ":v"), "/status");
    complete(worker, parent);
  }

  private void mail() {
    limited.tool("task_ready", "").ok();
    app.tool("send_message", "to: all, message: " + small()).ok();
    note(limited.tool("read_messages", "").ok(), "/messages/0/message", "/messages/1");
    note(app.tool("reserve_paths", "paths: [src]").ok(), "/granted");
  }

  private void lists() {
    List<String> routes =
        List.of(
            "tasks?limit=500",
            "tasks?tag=colour%3Dred",
            "tasks?status=completed&limit=3",
            "groups",
            "serial-keys",
            "schedules",
            "locks",
            "memory",
            "retentions");
    for (int i = 0; i < 2; i++) {
      String route = routes.get(random.nextInt(routes.size()));
      JsonNode list = app.get("/v1/" + route).ok();
      trace.add(route + " has " + (list.isArray() ? list : list.elements().next()).size());
    }
  }
}
