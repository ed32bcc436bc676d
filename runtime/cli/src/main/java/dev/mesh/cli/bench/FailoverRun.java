package dev.mesh.cli.bench;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.LocalMesh;
import dev.mesh.cli.client.Pause;
import dev.mesh.client.ClientException;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.operator.RemoteOperator;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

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
  private final RemoteMesh client;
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
    this.client = new RemoteMesh(new MeshClient(others, Credentials.NONE, TIMEOUT));
    this.victimId =
        new RemoteOperator(new MeshClient(List.of(victimUrl), Credentials.NONE, TIMEOUT))
            .health()
            .value()
            .peer();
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
    List<Task> tasks = new ArrayList<>();
    for (int i = 0; i < TASKS; i++) {
      tasks.add(Task.of("sleep").id("failover-%d-%d".formatted(run, i)).payload(TASK_TIME));
    }
    client.submitAll(tasks);
    return tasks.stream().map(Task::id).toList();
  }

  /** Waits until all tasks run, and returns the ids of the tasks on the peer that will fail. */
  private List<String> runningAtVictim(List<String> ids) {
    return awaitEach(ids, task -> task.status() == TaskStatus.RUNNING).stream()
        .filter(this::isAtVictim)
        .map(TaskView::id)
        .toList();
  }

  private boolean isAtVictim(TaskView task) {
    return task.peer().orElseThrow().value().equals(victimId);
  }

  /**
   * Waits until these tasks run on other peers, and returns the time at which the last task started
   * there.
   */
  private Instant awaitElsewhere(List<String> lost) {
    return awaitEach(lost, task -> task.status() == TaskStatus.RUNNING && !isAtVictim(task))
        .stream()
        .map(task -> task.history().get(task.history().size() - 1).time())
        .max(Instant::compareTo)
        .orElseThrow(() ->
            new CliException(ExitCode.FAILED, "peer %s had no task to move".formatted(victimId)));
  }

  private long acceptedTwice(List<String> ids) {
    return awaitEach(ids, task -> task.status().terminal()).stream()
        .filter(task ->
            task.history().stream().filter(it -> it.status() == TaskStatus.COMPLETED).count() > 1)
        .count();
  }

  /** Returns each task as it was when it had reached the goal. */
  private List<TaskView> awaitEach(List<String> ids, Predicate<TaskView> goal) {
    return ids.stream().map(id -> await(id, goal)).toList();
  }

  private TaskView await(String id, Predicate<TaskView> goal) {
    return Pause.untilFound(TIMEOUT, POLL_MILLIS, () -> Optional.of(client.task(id)).filter(goal))
        .orElseThrow(
            () -> CliException.timedOut("task %s took longer than %s".formatted(id, TIMEOUT)));
  }

  /** Submits small tasks while {@code loading} is true. Ignores refusals. */
  private void load(AtomicBoolean loading) {
    for (int batch = 0; loading.get(); batch++) {
      List<Task> tasks = new ArrayList<>();
      for (int i = 0; i < LOAD_BATCH; i++) {
        tasks.add(Task.of("echo").id("load-%d-%d-%d".formatted(run, batch, i)).payload("load"));
      }
      try {
        client.submitAll(tasks);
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
