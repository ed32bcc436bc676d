package dev.mesh.cli.bench;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.LocalMesh;
import dev.mesh.cli.client.Pause;
import dev.mesh.client.ClientException;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.task.TaskStatus;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.StreamSupport;

/**
 * Kills or freezes one peer while the mesh is under load, and measures when that peer's tasks run
 * elsewhere. Used by one thread.
 */
final class FailoverRun {
  /** The total number of long-running tasks, across all peers. */
  static final int TASKS = 24;

  /**
   * The duration of each long-running task. It is longer than a failover, so that a frozen peer is
   * still running its tasks when it resumes.
   */
  private static final String TASK_TIME = "PT12S";

  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final long POLL_MILLIS = 50;
  private static final int LOAD_BATCH = 20;
  private static final long LOAD_PAUSE_MILLIS = 100;

  private final LocalMesh mesh;
  private final int run;
  private final boolean freeze;
  private final int victim;
  private final MeshClient client;
  private final String victimId;

  /**
   * @param run the number of this run, from 0; determines which peer fails
   * @param freeze whether to freeze the peer for a while instead of killing it
   */
  FailoverRun(LocalMesh mesh, int run, boolean freeze) {
    this.mesh = mesh;
    this.run = run;
    this.freeze = freeze;
    this.victim = run % mesh.size();
    List<URI> others = new ArrayList<>(mesh.urls());
    URI victimUrl = others.remove(victim);
    this.client = new MeshClient(others, Credentials.NONE, TIMEOUT);
    this.victimId =
        new MeshClient(List.of(victimUrl), Credentials.NONE, TIMEOUT)
            .get("/v1/health")
            .path("peer")
            .asText();
  }

  /**
   * The measurements of a run.
   *
   * @param seconds the time from the failure until the last of the peer's tasks ran elsewhere
   * @param moved how many tasks the failed peer had
   * @param acceptedTwice how many tasks had more than one accepted result
   */
  record Outcome(double seconds, int moved, long acceptedTwice) {}

  /** Runs the measurement. Returns when the peer is back and all tasks have ended. */
  Outcome measure() {
    AtomicBoolean loading = new AtomicBoolean(true);
    Thread load = new Thread(() -> load(loading), "bench-load");
    load.start();
    try {
      List<String> ids = submit();
      List<String> lost = runningAtVictim(ids);
      Instant failedAt = Instant.now();
      if (freeze) {
        mesh.freeze(victim);
      } else {
        mesh.kill(victim);
      }
      Instant last = awaitElsewhere(lost);
      if (freeze) {
        mesh.resume(victim);
      } else {
        mesh.start(victim);
      }
      mesh.awaitReady(TIMEOUT);
      double seconds = Duration.between(failedAt, last).toMillis() / 1e3;
      return new Outcome(seconds, lost.size(), acceptedTwice(ids));
    } finally {
      loading.set(false);
      join(load);
    }
  }

  private List<String> submit() {
    List<ObjectNode> tasks = new ArrayList<>();
    for (int i = 0; i < TASKS; i++) {
      tasks.add(task("failover-%d-%d".formatted(run, i), "sleep", TASK_TIME));
    }
    client.postLines("/v1/tasks", tasks);
    return tasks.stream().map(task -> task.path("id").asText()).toList();
  }

  private static ObjectNode task(String id, String kind, String payload) {
    return Console.MAPPER
        .createObjectNode()
        .put("id", id)
        .put("kind", kind)
        .put("payload", payload);
  }

  /** Waits until all tasks run, and returns the ids of the tasks on the peer that will fail. */
  private List<String> runningAtVictim(List<String> ids) {
    Map<String, String> peers = new HashMap<>();
    awaitEach(
        ids,
        task -> {
          peers.put(task.path("id").asText(), task.path("peer").asText());
          return task.path("status").asText().equals("running");
        });
    return ids.stream().filter(id -> peers.get(id).equals(victimId)).toList();
  }

  /**
   * Waits until these tasks run on other peers, and returns the time at which the last task started
   * there.
   */
  private Instant awaitElsewhere(List<String> lost) {
    List<Instant> starts = new ArrayList<>();
    awaitEach(
        lost,
        task -> {
          boolean moved =
              task.path("status").asText().equals("running")
                  && !task.path("peer").asText().equals(victimId);
          if (moved) {
            JsonNode history = task.path("history");
            starts.add(Instant.parse(history.get(history.size() - 1).path("time").asText()));
          }
          return moved;
        });
    return starts.stream()
        .max(Instant::compareTo)
        .orElseThrow(
            () ->
                new CliException(
                    ExitCode.FAILED, "peer %s had no task to move".formatted(victimId)));
  }

  private long acceptedTwice(List<String> ids) {
    awaitEach(ids, task -> TaskStatus.parse(task.path("status").asText()).terminal());
    return ids.stream()
        .map(id -> client.get("/v1/tasks/" + id).path("history"))
        .filter(history -> completions(history) > 1)
        .count();
  }

  private static long completions(JsonNode history) {
    return StreamSupport.stream(history.spliterator(), false)
        .filter(it -> it.path("status").asText().equals("completed"))
        .count();
  }

  /** The state that a task must reach. */
  private interface Goal {
    boolean isReached(JsonNode task);
  }

  private void awaitEach(List<String> ids, Goal goal) {
    long start = System.nanoTime();
    for (String id : ids) {
      while (!goal.isReached(client.get("/v1/tasks/" + id))) {
        if (System.nanoTime() - start > TIMEOUT.toNanos()) {
          throw new CliException(
              ExitCode.TIMED_OUT, "task %s took longer than %s".formatted(id, TIMEOUT));
        }
        Pause.millis(POLL_MILLIS);
      }
    }
  }

  /** Submits small tasks while {@code loading} is true. Ignores refusals. */
  private void load(AtomicBoolean loading) {
    for (int batch = 0; loading.get(); batch++) {
      List<ObjectNode> tasks = new ArrayList<>();
      for (int i = 0; i < LOAD_BATCH; i++) {
        tasks.add(task("load-%d-%d-%d".formatted(run, batch, i), "echo", "load"));
      }
      try {
        client.postLines("/v1/tasks", tasks);
      } catch (ClientException e) {
        // Expected while the groups that store the tasks elect new leaders.
      }
      Pause.millis(LOAD_PAUSE_MILLIS);
    }
  }

  private static void join(Thread thread) {
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
