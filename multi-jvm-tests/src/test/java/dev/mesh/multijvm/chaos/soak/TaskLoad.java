package dev.mesh.multijvm.chaos.soak;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestClient.Reply;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Submits tasks and workflows, and keeps schedules running. Every acknowledged task, and the task
 * of every time of a schedule, must complete once. It must still have the same result when a later
 * fault has passed. Used by one thread.
 */
final class TaskLoad {
  private static final List<String> SCHEDULES = List.of("tick-a", "tick-b", "tick-c");
  private static final int SCHEDULE_SECONDS = 5;
  private static final Duration FIRST_LOOK = Duration.ofSeconds(8);
  private static final Duration SECOND_LOOK = Duration.ofSeconds(75);
  private static final Duration OVERDUE = Duration.ofMinutes(6);

  private final SoakMesh mesh;
  private final Findings findings;
  private final Effects effects;
  private final Random seeds;
  private final Clients submitters;
  private final Clients auditors;
  private final AtomicLong numbers = new AtomicLong();
  private final Set<String> submitted = ConcurrentHashMap.newKeySet();
  private final Set<String> open = ConcurrentHashMap.newKeySet();
  private final Map<String, String> results = new ConcurrentHashMap<>();
  private final Queue<Look> firstLooks = new ConcurrentLinkedQueue<>();
  private final Queue<Look> secondLooks = new ConcurrentLinkedQueue<>();

  /** A task that began at {@code since}, and the time at which to read it. */
  private record Look(String id, String sort, Instant since, Instant due) {
    Look after(Duration pause) {
      return new Look(id, sort, since, Instant.now().plus(pause));
    }

    boolean isOlderThan(Duration age) {
      return since.plus(age).isBefore(Instant.now());
    }
  }

  TaskLoad(SoakMesh mesh, Findings findings, Effects effects, long seed) {
    this.mesh = mesh;
    this.findings = findings;
    this.effects = effects;
    this.seeds = new Random(seed);
    this.submitters = new Clients(findings);
    this.auditors = new Clients(findings);
  }

  void start() {
    for (int i = 0; i < 2; i++) {
      Caller plain = newCaller();
      Caller workflows = newCaller();
      submitters.repeat("tasks", Duration.ofSeconds(1), () -> submit(plain, SoakApplication.PLAIN));
      submitters.repeat("workflows", Duration.ofSeconds(4), () -> runWorkflow(workflows));
    }
    SCHEDULES.forEach(this::startSchedule);
    Caller first = newCaller();
    Caller second = newCaller();
    auditors.repeat("first looks", Duration.ofMillis(500), () -> lookAtDue(first, firstLooks));
    auditors.repeat("second looks", Duration.ofMillis(500), () -> lookAtDue(second, secondLooks));
  }

  private Caller newCaller() {
    return new Caller(mesh, seeds.nextLong());
  }

  private String submit(Caller caller, String kind) {
    String id = kind + "-" + numbers.incrementAndGet();
    Instant since = Instant.now();
    submitted.add(id);
    caller.require("POST", "/v1/tasks", TestClient.task(id, kind, "").toString());
    expect(id, kind + " tasks", since);
    return id;
  }

  private void runWorkflow(Caller caller) {
    String id = submit(caller, SoakApplication.WORKFLOW);
    Reply reply =
        caller.insist("POST", "/v1/tasks/" + id + "/signals/" + SoakApplication.SIGNAL, "1");
    // The workflow may have ended with an earlier copy of the signal.
    assertTrue(reply.status() / 100 == 2 || reply.status() == 409, () -> id + ": " + reply);
  }

  private void startSchedule(String name) {
    String schedule =
        """
        {"when": "every %ds", "missed": "all", "task": {"kind": "%s"}}\
        """
            .formatted(SCHEDULE_SECONDS, SoakApplication.PLAIN);
    newCaller().require("PUT", "/v1/schedules/" + name, schedule);
    AtomicLong next =
        new AtomicLong((Instant.now().getEpochSecond() / SCHEDULE_SECONDS + 2) * SCHEDULE_SECONDS);
    submitters.repeat(
        name,
        Duration.ofSeconds(1),
        () -> {
          while (next.get() <= Instant.now().getEpochSecond()) {
            Instant time = Instant.ofEpochSecond(next.getAndAdd(SCHEDULE_SECONDS));
            expect(name + ":" + time, "scheduled tasks", time);
          }
        });
  }

  private void expect(String id, String sort, Instant since) {
    open.add(id);
    firstLooks.add(new Look(id, sort, since, since).after(FIRST_LOOK));
  }

  private void lookAtDue(Caller caller, Queue<Look> looks) {
    while (!looks.isEmpty() && looks.element().due().isBefore(Instant.now())) {
      Look look = looks.remove();
      Reply reply = caller.insist("GET", "/v1/tasks/" + look.id(), "");
      if (results.containsKey(look.id())) {
        checkUnchanged(look, reply);
      } else if (isUnderWay(look, reply) && !look.isOlderThan(OVERDUE)) {
        looks.add(look.after(FIRST_LOOK));
      } else {
        checkCompleted(look, reply);
        open.remove(look.id());
      }
    }
  }

  private boolean isUnderWay(Look look, Reply reply) {
    boolean awaitsItsSchedule = reply.status() == 404 && !submitted.contains(look.id());
    return awaitsItsSchedule || (reply.status() == 200 && !reply.body().has("ended"));
  }

  private void checkCompleted(Look look, Reply reply) {
    long completions =
        reply.body().path("history").findValuesAsText("status").stream()
            .filter("completed"::equals)
            .count();
    if (reply.body().path("status").asText().equals("completed") && completions == 1) {
      results.put(look.id(), reply.body().path("result").asText());
      secondLooks.add(look.after(SECOND_LOOK));
      findings.count(look.sort(), 1);
    } else {
      findings.violation(
          "%s of %s has not completed once: %s".formatted(look.id(), look.since(), reply));
    }
  }

  private void checkUnchanged(Look look, Reply reply) {
    String result = results.get(look.id());
    if (reply.status() == 200 && reply.body().path("result").asText().equals(result)) {
      findings.count("results read again", 1);
    } else if (reply.status() == 200 || !look.isOlderThan(SoakMesh.RETENTION)) {
      findings.violation("%s had the result %s, and is now %s".formatted(look.id(), result, reply));
    }
  }

  /**
   * Checks the runs of all tasks that have completed so far. Returns the number of repeated runs.
   */
  long checkEffects() throws IOException {
    Map<String, String> completed = Map.copyOf(results);
    long repeated = 0;
    Map<String, List<String>> runs = effects.read();
    for (Map.Entry<String, String> task : completed.entrySet()) {
      List<String> own = runs.getOrDefault(task.getKey(), List.of());
      repeated += own.size() - task.getValue().split(",", -1).length;
      Effects.brokenPromise(task.getValue(), own)
          .ifPresent(why -> findings.violation("%s: %s has the runs %s".formatted(why, task, own)));
    }
    runs.keySet().stream()
        .filter(id -> !submitted.contains(id) && !id.matches("tick-.:[-0-9]+T[:0-9]+Z"))
        .forEach(id -> findings.violation("a time of a schedule has made the further task " + id));
    return repeated;
  }

  /** Stops submitting, and waits until all tasks have ended. */
  void finish() throws IOException, InterruptedException {
    submitters.stop();
    findings.attempt(
        "the end of the tasks",
        () ->
            await()
                .atMost(OVERDUE.plusMinutes(1))
                .untilAsserted(() -> assertEquals(Set.of(), Set.copyOf(open))));
    auditors.stop();
    findings.count("runs repeated before their result was stored", checkEffects());
  }
}
