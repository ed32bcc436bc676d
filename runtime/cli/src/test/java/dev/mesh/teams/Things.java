package dev.mesh.teams;

import static dev.mesh.testing.Patience.scaledSeconds;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * The things behind the placeholders of the table. Each is made at its first use, and its name and
 * its content have a mark.
 */
final class Things {
  /** The mark of the others' things. */
  static final String FOREIGN = "zebra";

  /** The mark of things that are only named, and never made. */
  static final String ABSENT = "ghost";

  /** Every stored value has this text, and no line of the audit log may have it. */
  static final String VALUE = "-content";

  private static final AtomicInteger COUNT = new AtomicInteger();

  private final User owner;
  private final User worker;
  private final String team;
  private final String mark;
  private final int notifyPort;
  private final int number = COUNT.incrementAndGet();
  private final Map<String, String> made = new HashMap<>();
  private String holder = "new";

  /**
   * @param owner a token of the whole team
   * @param worker the token that holds the claimed task, and votes
   */
  Things(User owner, User worker, String team, String mark, int notifyPort) {
    this.notifyPort = notifyPort;
    this.owner = owner;
    this.worker = worker;
    this.team = team;
    this.mark = mark;
  }

  /** Returns new things for a row. A large value is uploaded for the task that the row is about. */
  Things forRow(Table.Row row) {
    Things fresh = new Things(owner, worker, team, mark, notifyPort);
    fresh.holder =
        Stream.of("held", "task", "new")
            .filter(it -> row.toString().matches(".*[<(]" + it + "[>)].*"))
            .findFirst()
            .orElse("new");
    return fresh;
  }

  /** Makes one thing of each sort, and puts the large value into all ledgers. */
  Things makeAll(User admin) {
    Stream.of("task held done failed key group schedule namespace lock decision large".split(" "))
        .forEach(this::get);
    for (int i = 0; i < 20; i++) {
      String id = name("large" + i);
      String reference = owner.upload(id, get("kind"), mark + VALUE);
      owner.submit(id, get("kind"), "payload: " + reference);
    }
    owner.post("/v1/work/kinds/" + get("kind"), "retention: 2h").ok();
    admin.post("/v1/kinds/%s/pause".formatted(name("paused")), "").ok();
    owner.tool("send_message", "to: %s, message: %s".formatted(owner.name(), mark + VALUE)).ok();
    owner.tool("reserve_paths", "paths: [%s], ttl: 1h".formatted(get("path"))).ok();
    return this;
  }

  /** Returns all that the owner sees of these things. */
  List<String> snapshot() {
    return Stream.of(
            "/v1/tasks?limit=500&idPrefix=" + team + "." + mark,
            "/v1/tasks/" + get("task"),
            "/v1/tasks/%s/history".formatted(get("task")),
            "/v1/tasks/%s/history".formatted(get("held")),
            "/v1/tasks?kind=" + get("kind"),
            "/v1/tasks?group=" + get("group"),
            "/v1/serial-keys/" + get("key"),
            "/v1/schedules/" + get("schedule"),
            "/v1/memory/" + get("namespace"),
            "/v1/locks/" + get("lock"),
            "/v1/decisions/" + get("decision"))
        .map(it -> owner.get(it).is("ok").text().replaceAll("\"why(Code)?\":\"[^\"]*\"", ""))
        .toList();
  }

  String get(String sort) {
    if (!made.containsKey(sort)) {
      String value = mark.equals(ABSENT) ? nameOnly(sort) : make(sort);
      made.put(sort, value);
    }
    return made.get(sort);
  }

  private String name(String sort) {
    return "%s.%s-%s-%d".formatted(team, mark, sort, number);
  }

  private String nameOnly(String sort) {
    return switch (sort) {
      case "kind", "idle", "swarm" -> "%s.%s-%s".formatted(team, mark, sort);
      case "team" -> team;
      case "voter" -> worker.name();
      case "token" -> "7";
      case "url" ->
          "http://%s:%d/".formatted(mark.equals("own") ? "localhost" : "127.0.0.1", notifyPort);
      case "hash" -> "0".repeat(64) + "-13";
      case "large" -> "{\"mesh.value\":\"%s\"}".formatted(get("hash"));
      case "large64" -> Base64.getEncoder().encodeToString(get("large").getBytes(UTF_8));
      case "doneJson" -> User.quote(get("done"));
      default -> name(sort);
    };
  }

  private String make(String sort) {
    String name = nameOnly(sort);
    String content = mark + VALUE;
    switch (sort) {
      case "task" -> submit(name, "tags.owner: " + worker.name());
      case "key" -> submit(name, "serialKey: " + name);
      case "group" -> submit(name + "-member", "group: " + name);
      case "held" -> made.put("token", hold(name).path("token").asText());
      case "done" -> worker.report(hold(name), "result", "result: " + content).ok();
      case "failed" -> worker.report(hold(name), "result", "error: a, permanent: true").ok();
      case "schedule" -> {
        String fields = "when: \"0 0 1 1 *\", task { kind: %s, payload: %s }";
        owner
            .send(
                "PUT",
                "/v1/schedules/" + name,
                User.json(fields.formatted(get("kind"), content)).toString())
            .ok();
      }
      case "namespace" -> owner.send("PUT", "/v1/memory/%s/k".formatted(name), content).ok();
      case "lock" -> owner.post("/v1/locks/" + name, "session: " + User.quote(get("session"))).ok();
      default -> {
        return makeUnnamed(sort, name);
      }
    }
    return name;
  }

  /** Makes the things whose names the mesh chooses. */
  private String makeUnnamed(String sort, String name) {
    return switch (sort) {
      case "token" -> {
        get("held");
        yield made.get("token");
      }
      case "hash" ->
          User.json(worker.upload(get(holder), get("kind"), mark + VALUE))
              .path("mesh.value")
              .asText();
      case "session" ->
          owner
              .post("/v1/sessions", "owner: %s, timeout: 10m".formatted(mark))
              .ok()
              .path("id")
              .asText();
      case "cursor" ->
          owner.get("/v1/tasks?limit=1").headers().replaceFirst(".*after=([^&>]*).*", "$1");
      case "decision" -> vote(name);
      default -> name;
    };
  }

  private void submit(String id, String more) {
    owner.submit(id, get("kind"), "payload: %s, %s".formatted(mark + VALUE, more));
  }

  private JsonNode hold(String id) {
    submit(id, "");
    return worker.claim(id);
  }

  private String vote(String parent) {
    String child =
        """
        steps: [{ name: "child:v", check: v, task { kind: mesh.vote, payload {
          question: %s, voters: [%s], needed: 1, withinMillis: 3600000 } } }]\
        """;
    worker.report(hold(parent), "steps", child.formatted(mark + VALUE, worker.name())).ok();
    return await()
        .pollInterval(Duration.ofMillis(10))
        .atMost(scaledSeconds(30))
        .until(
            () -> owner.get("/v1/tasks/" + parent + ":v").json().at("/state/decision").asText(),
            it -> !it.isEmpty());
  }
}
