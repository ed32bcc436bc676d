package dev.mesh.limits;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.limits.TrialPeer.claimOf;
import static dev.mesh.limits.TrialPeer.join;
import static dev.mesh.limits.TrialPeer.list;
import static dev.mesh.limits.TrialPeer.name;
import static dev.mesh.limits.TrialPeer.object;
import static dev.mesh.limits.TrialPeer.until;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.task.LimitPage;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.schedule.service.ScheduleClient;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The trials of how much a ledger, or a shard of schedules, keeps and lists. */
final class StorageTrials {
  private static final int LARGE = 256 * 1024;

  private StorageTrials() {}

  static void endedTasks(TrialPeer peer, Row row) {
    peer.handle("large", task -> "r".repeat(LARGE));
    keepsSoManyBytes(peer, row.number(1), Task.of("large"), "completed");
  }

  static void failedTasks(TrialPeer peer, Row row) {
    String completed = peer.enqueue(Task.of("echo"));
    peer.completes(completed); // failed tasks have room of their own
    peer.handle(
        "failing",
        task -> {
          throw new PermanentFailure("no");
        });
    keepsSoManyBytes(peer, row.number(1), Task.of("failing").payload(new byte[LARGE]), "failed");
  }

  /** Ends large tasks until their room is 99% full, and then until it has overflowed by 2%. */
  private static void keepsSoManyBytes(TrialPeer peer, int bytes, Task task, String status) {
    int percent = bytes / LARGE / 100;
    String first = task.kind() + 0;
    endAll(peer, task, 0, 1);
    endAll(peer, task, 1, bytes / LARGE - percent);
    assertEquals(status, peer.get("/v1/tasks/" + first).get("status").asText());

    int count = bytes / LARGE + 2 * percent;
    endAll(peer, task, bytes / LARGE - percent, count);
    until(() -> peer.send("GET", "/v1/tasks/" + first).status() == 410);
    peer.get("/v1/tasks/" + task.kind() + 10 * percent);
    peer.ends(status, task.kind() + (count - 1));
    peer.afterRestart(() -> peer.send("GET", "/v1/tasks/" + first).expect(410));
  }

  private static void endAll(TrialPeer peer, Task task, int from, int to) {
    peer.enqueue(to - from, i -> task.id(task.kind() + (from + i)).group(task.kind()));
    join(peer.tasks().awaitGroup(task.kind(), TrialPeer.PATIENCE));
  }

  /** No task of another trial may wait meanwhile. */
  static void combinations(TrialPeer peer, Row row) {
    int max = row.number(0);
    IntFunction<Task> task =
        i -> Task.of("line" + i / 200).priority(i % 200 - Task.MAX_PRIORITY).group("lines");
    List<String> ids = peer.enqueue(max, task);

    peer.refuses(429, object("kind", "one-line-more"));
    peer.submit(object("kind", "line0", "group", "lines"));
    JsonNode run = peer.claim(claimOf("line1"));
    peer.report(run, "result", "result", "done").expect(200);
    peer.completes(run.get("id").asText());

    join(peer.tasks().cancelGroup("lines"));
    join(peer.tasks().awaitGroup("lines", TrialPeer.PATIENCE));
    peer.ends("cancelled", ids.get(max - 1));
    peer.completes(peer.submit(object("kind", "echo")));
  }

  static void setLimits(TrialPeer peer, Row row) {
    List<String> keys = list(row.number(0), i -> name("set", i, 100));
    for (int from = 0; from < keys.size(); from += 500) {
      keys.stream()
          .skip(from)
          .limit(500)
          .map(it -> peer.tasks().setLimit(Task.Limit.of(it, 1)))
          .toList()
          .forEach(TrialPeer::join);
    }

    peer.send("PUT", "/v1/limits/one-more", object("max", 1)).expect(400);
    peer.afterRestart(() -> {
      LimitPage first = join(peer.tasks().listLimits("set", ""));
      LimitPage second = join(peer.tasks().listLimits("set", first.after().orElseThrow()));
      assertEquals(
          keys.stream().sorted().limit(2L * row.number(1)).toList(),
          Stream.of(first, second)
              .flatMap(it -> it.limits().stream())
              .map(LimitPage.Entry::key)
              .toList());
    });
  }

  static void pausedKinds(TrialPeer peer, Row row) {
    List<String> kinds = list(row.number(0), i -> name("paused", i, 100));
    kinds.stream().map(peer.tasks()::pause).toList().forEach(TrialPeer::join);
    String last = kinds.get(kinds.size() - 1);
    peer.handle(last, task -> "resumed");
    String id = peer.enqueue(Task.of(last));

    peer.send("POST", "/v1/kinds/one-more/pause").expect(400);
    peer.afterRestart(() -> {
      assertEquals(Set.copyOf(kinds), Set.copyOf(join(peer.tasks().paused())));
      assertHas("paused", peer.get("/v1/tasks/" + id).get("why"));
      join(peer.tasks().resume(last));
      peer.completes(id);
    });
  }

  /** The tasks have long ids and long errors, so that a list needs several messages. */
  static void lists(TrialPeer peer, Row row) {
    int max = row.number(0);
    peer.handle(
        "listed",
        task -> {
          throw new PermanentFailure("語".repeat(2_000));
        });
    List<String> ids =
        peer.enqueue(max + 1, i -> Task.of("listed").id(name("listed", i, 200)).group("listed"));
    join(peer.tasks().awaitGroup("listed", TrialPeer.PATIENCE));
    String path = "/v1/tasks?group=listed";
    IntFunction<String> byIds = it -> "/v1/tasks?ids=" + String.join(",", ids.subList(0, it));

    Runnable read =
        () -> {
          JsonNode page = peer.get(path + "&limit=" + max);
          assertEquals(max, page.size());
          assertEquals(1, peer.get(path + "&after=" + page.get(max - 1).get("id").asText()).size());
          assertEquals(row.number(1), peer.get(path).size());
          assertEquals(row.number(2), peer.get(byIds.apply(row.number(2))).size());
        };
    read.run();
    peer.afterRestart(read::run);
    peer.send("GET", path + "&limit=" + (max + 1)).expect(400);
    peer.send("GET", byIds.apply(row.number(2) + 1)).expect(400);
  }

  static void scheduleTimes(TrialPeer peer, Row row) {
    String longest = "0,".repeat(row.number(0) / 2 - 5) + "30 3 1 1 *";
    assertEquals(row.number(0), longest.length());
    put(peer, "longest", longest, "").expect(200);
    put(peer, "longer", "0" + longest, "").expect(400);
    peer.afterRestart(
        () -> assertEquals(longest, peer.get("/v1/schedules/longest").get("when").asText()));

    put(peer, "faster", "every %dms".formatted(row.millis(1) - 1), "").expect(400);
    put(peer, "fastest", "every %dms".formatted(row.millis(1)), "").expect(200);
    until(() -> !peer.get("/v1/tasks?idPrefix=fastest:").isEmpty());
    peer.send("DELETE", "/v1/schedules/fastest");
    peer.completes(peer.get("/v1/tasks?idPrefix=fastest:").get(0).get("id").asText());
  }

  /** Fills one shard with large schedules. A shard keeps their payloads in Base64. */
  static void schedules(TrialPeer peer, Row row) {
    assertEquals(ScheduleClient.SHARDS, row.number(1));
    List<String> names =
        IntStream.iterate(0, i -> i + 1)
            .mapToObj(i -> "large" + i)
            .filter(it -> Math.floorMod(it.hashCode(), ScheduleClient.SHARDS) == 0)
            .limit(row.number(0) / (LARGE / 3 * 4))
            .toList();
    String payload = "p".repeat(LARGE);
    for (String name : names) {
      boolean isLast = name.equals(names.get(names.size() - 1));
      put(peer, name, "@yearly", payload).expect(isLast ? 413 : 200);
    }
    peer.afterRestart(() -> {
      String name = names.get(names.size() - 2);
      peer.send("POST", "/v1/schedules/%s/run".formatted(name));
      String tasks = "/v1/tasks?idPrefix=%s:".formatted(name);
      until(() -> !peer.get(tasks).isEmpty());
      assertEquals(LARGE, peer.completes(peer.get(tasks).get(0).get("id").asText()).length());
    });
  }

  private static TrialPeer.Answer put(TrialPeer peer, String name, String when, String payload) {
    ObjectNode task = object("kind", "echo", "payload", payload);
    return peer.send("PUT", "/v1/schedules/" + name, object("when", when, "task", task));
  }
}
