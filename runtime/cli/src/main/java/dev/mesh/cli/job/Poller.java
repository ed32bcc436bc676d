package dev.mesh.cli.job;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.TaskText;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Urls;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;

/**
 * Asks for accepted tasks until they end, on threads of its own. A request is answered when all its
 * tasks have ended, or after {@link #WAIT}. So under a small limit each task has its own request,
 * and no slow task keeps the place of a quick one taken.
 */
final class Poller {
  static final Duration WAIT = Duration.ofMillis(250);

  private static final int THREADS = 8;

  /** The highest limit under which each task has its own thread and request. */
  private static final int MAX_SINGLE = 32;

  private static final int MAX_TASKS = 50;

  private final MeshClient client;
  private final OpenTasks open;
  private final int threadCount;
  private final int tasksPerRequest;
  private final ExecutorService threads = Executors.newCachedThreadPool(Job::daemon);
  private final PollQueue queue = new PollQueue(System.nanoTime());
  private final AtomicReference<RuntimeException> failure = new AtomicReference<>();

  /**
   * @param limit the most tasks that are polled at once
   */
  Poller(MeshClient client, OpenTasks open, int limit) {
    this.client = client;
    this.open = open;
    this.threadCount = limit <= MAX_SINGLE ? limit : THREADS;
    this.tasksPerRequest = Math.min(MAX_TASKS, (limit + threadCount - 1) / threadCount);
  }

  void start() {
    for (int i = 0; i < threadCount; i++) {
      threads.execute(this::work);
    }
  }

  void stop() {
    threads.shutdownNow();
  }

  synchronized void add(List<String> ids) {
    ids.forEach(queue::add);
    notifyAll();
  }

  /** Throws the failure that has ended a thread, if there is one. */
  void checkFailure() {
    if (failure.get() != null) {
      throw failure.get();
    }
  }

  private void work() {
    try {
      while (!Thread.currentThread().isInterrupted()) {
        poll(next());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      failure.compareAndSet(null, e);
    } catch (OutOfMemoryError e) { // the job would wait for this thread's tasks for ever
      String advice = "the results fill the heap; lower -j, or set MESH_JAVA_OPTS=-Xmx1g";
      failure.compareAndSet(null, new CliException(ExitCode.FAILED, advice));
    }
  }

  private synchronized List<PollQueue.Entry> next() throws InterruptedException {
    while (true) {
      List<PollQueue.Entry> tasks = queue.take(tasksPerRequest, System.nanoTime());
      if (!tasks.isEmpty()) {
        return tasks;
      }
      wait(WAIT.toMillis());
    }
  }

  private void poll(List<PollQueue.Entry> tasks) {
    String ids = tasks.stream().map(it -> Urls.encode(it.id())).collect(Collectors.joining(","));
    JsonNode answers = client.get("/v1/tasks?ids=" + ids + "&wait=" + WAIT, WAIT);
    requeue(tasks, answers);
    for (JsonNode task : answers) {
      if (!task.has("status")) {
        open.lost(task.path("id").asText(), task.path("message").asText());
      } else if (TaskText.hasEnded(task)) {
        open.ended(task);
      } else {
        open.isStillOpen(task);
      }
    }
  }

  private synchronized void requeue(List<PollQueue.Entry> tasks, JsonNode answers) {
    for (int i = 0; i < tasks.size(); i++) {
      JsonNode task = answers.path(i);
      if (!TaskText.status(task).equals("queued")) {
        queue.hasStarted(tasks.get(i));
      }
      if (task.has("status") && !TaskText.hasEnded(task)) {
        queue.putBack(tasks.get(i));
      }
    }
    notifyAll();
  }
}
