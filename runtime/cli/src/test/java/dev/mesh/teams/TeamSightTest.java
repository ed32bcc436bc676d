package dev.mesh.teams;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Draws the tasks of teams that start each other's kinds, and compares each overview with them. */
@Tag("lane2")
@Timeout(600)
@Isolated("the audit loggers are global")
class TeamSightTest {
  private static final List<String> TEAMS = List.of("shop", "shop2", "billing");

  /** More tasks than a sample of failures or a list of blocked keys has. */
  private static final int FLOOD = 510;

  /** A task that waits, or has failed. Its key and its tenant have the same name. */
  private record Drawn(String id, String key, String owner, String runner, boolean hasFailed) {
    String kind() {
      return runner + ".job";
    }

    boolean concerns(String team) {
      return owner.equals(team) || runner.equals(team);
    }
  }

  private final Map<String, User> users = new HashMap<>();
  private final List<Drawn> tasks = new ArrayList<>();

  @Test
  void aTeamSeesAndRetriesExactlyItsWorkBesideAFlood(@TempDir Path folder) {
    try (SecurePeer peer = new SecurePeer(folder, "")) {
      for (String team : TEAMS) {
        users.put(
            team, peer.token(team, "mayStart: [shop.job, shop2.job, billing.job], team: " + team));
      }
      Random random = new Random(Long.getLong("mesh.sim.seed", 1));
      IntStream.range(0, 30).forEach(number -> draw(number, random));
      flood(peer.admin);
      for (String team : TEAMS) {
        checkLists(team);
        await().untilAsserted(() -> checkOverviews(team));
      }
      checkRetry(peer.admin);
    }
  }

  private void draw(int number, Random random) {
    String owner = TEAMS.get(random.nextInt(TEAMS.size()));
    String runner = TEAMS.get(random.nextInt(TEAMS.size()));
    String key = owner + ".k" + number;
    String id =
        users
            .get(owner)
            .submit(
                "t",
                runner + ".job",
                "retries: 0, serialKey: %1$s, fairTenant: %1$s".formatted(key));
    boolean fails = random.nextInt(3) > 0;
    if (fails) {
      fail(users.get(runner), id);
    }
    tasks.add(new Drawn(id, key, owner, runner, fails));
  }

  private static void fail(User worker, String id) {
    worker.report(worker.claim(id), "result", "error: broken").ok();
  }

  /** The flood is newer than all drawn tasks, and comes first in the alphabet. */
  private void flood(User admin) {
    String lines =
        IntStream.range(0, FLOOD)
            .mapToObj(
                it -> User.json("kind: aflood.job, retries: 0, serialKey: aflood.k" + it) + "\n")
            .collect(Collectors.joining());
    admin.send("POST", "/v1/tasks", lines, "Content-Type", "application/x-ndjson").ok();
    for (int left = FLOOD; left > 0; ) {
      JsonNode held =
          admin
              .post("/v1/work", "worker: w, kinds: [aflood.job], max: 64, lease: 1h, wait: 30s")
              .ok();
      assertFalse(held.isEmpty());
      List<String> results =
          held.valueStream()
              .map(it ->
                  "{ id: %s, token: %s, error: broken }".formatted(it.path("id"), it.path("token")))
              .toList();
      admin.post("/v1/work/reports", "results: " + results).ok();
      left -= held.size();
    }
    assertEquals(
        FLOOD + drawn(Drawn::hasFailed, Drawn::key).size(),
        admin.get("/v1/blocked-keys").ok().path("count").asInt());
  }

  private void checkLists(String team) {
    User user = users.get(team);
    JsonNode blocked = user.get("/v1/blocked-keys").ok();
    assertEquals(blockedKeysOf(team), values(blocked, "key"));
    assertEquals(blockedKeysOf(team).size(), blocked.path("count").asInt());
    assertEquals(
        drawn(it -> it.owner.equals(team) && !it.hasFailed, Drawn::key),
        values(user.get("/v1/tenants").ok(), "tenant"));
    String ofKind = "/v1/tasks?kind=%s.job".formatted(team);
    assertEquals(
        drawn(it -> it.runner.equals(team), Drawn::id),
        values(user.get(ofKind + "&anyOwner=true").ok(), "id"));
    assertEquals(
        drawn(it -> it.runner.equals(team) && it.owner.equals(team), Drawn::id),
        values(user.get(ofKind).ok(), "id"));
    user.get("/v1/tasks?anyOwner=true").is("invalid");
    user.get("/v1/tasks?anyOwner=true&kind=sleep").is("forbidden");
    user.get(ofKind + "&anyOwner=true&withoutChildren=true").is("invalid");
  }

  private void checkOverviews(String team) {
    User user = users.get(team);
    Predicate<Drawn> isSeenFailure = it -> it.hasFailed && it.concerns(team);
    JsonNode failures = user.get("/v1/failures").ok();
    assertEquals(drawn(isSeenFailure, Drawn::id).size(), failures.path("failed").asInt());
    assertEquals(failures.path("failed").asInt(), failures.at("/groups/0/count").asInt());
    JsonNode overview = user.get("/v1/overview").ok();
    assertEquals(blockedKeysOf(team), subjects(overview, "blocked-key"));
    assertEquals(drawn(isSeenFailure, Drawn::kind), subjects(overview, "failures"));
    List<String> kinds = drawn(it -> it.runner.equals(team), Drawn::kind);
    for (JsonNode counts :
        List.of(
            overview.path("tasks"), user.get("/v1/counts").ok(), user.get("/v1/activity").ok())) {
      assertEquals(kinds, values(counts, "kind"));
      assertEquals(
          drawn(it -> it.hasFailed && it.runner.equals(team), Drawn::id).size(),
          counts.at("/all/failed").asInt());
      assertFalse(counts.has("keys"));
    }
    String metrics = user.get("/metrics").is("ok").text();
    assertEquals(
        kinds,
        Pattern.compile("kind=\"(.*?)\"")
            .matcher(metrics)
            .results()
            .map(it -> it.group(1))
            .distinct()
            .toList());
    assertFalse(metrics.contains("aflood") || metrics.contains("jvm_"), metrics);
  }

  /**
   * All drawn tasks have the same error. Shop may read a child of a foreign kind, but not retry it.
   */
  private void checkRetry(User admin) {
    fail(users.get("billing"), admin.submit("shop.order:inner", "billing.inner", "retries: 0"));
    User shop = users.get("shop");
    String error = shop.get("/v1/failures").ok().at("/groups/0/id").asText();
    JsonNode outcome = shop.post("/v1/failures/%s/retry".formatted(error), "").ok();
    assertEquals(1, outcome.path("refused").asInt(), outcome::toString);
    for (Drawn it : tasks) {
      assertEquals(
          it.hasFailed && !it.concerns("shop") ? "failed" : "queued",
          admin.get("/v1/tasks/" + it.id).ok().path("status").asText(),
          it::toString);
    }
  }

  private List<String> blockedKeysOf(String team) {
    return drawn(it -> it.hasFailed && it.owner.equals(team), Drawn::key);
  }

  private List<String> drawn(Predicate<Drawn> which, Function<Drawn, String> name) {
    return tasks.stream().filter(which).map(name).distinct().sorted().toList();
  }

  private static List<String> values(JsonNode answer, String field) {
    return answer.findValuesAsText(field).stream().sorted().toList();
  }

  private static List<String> subjects(JsonNode overview, String type) {
    return overview
        .path("alerts")
        .valueStream()
        .filter(it -> it.path("type").asText().equals(type))
        .map(it -> it.path("subject").asText())
        .sorted()
        .toList();
  }
}
