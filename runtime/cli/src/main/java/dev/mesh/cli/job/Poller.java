package dev.mesh.cli.job;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.client.Reply;
import dev.mesh.client.TaskCalls;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;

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

  private final TaskCalls calls;
  private final OpenTasks open;
  private final int threadCount;
  private final int tasksPerRequest;
  private final ExecutorService threads = Executors.newCachedThreadPool(Job::daemon);
  private final PollQueue queue = new PollQueue(System.nanoTime());
  private final AtomicReference<RuntimeException> failure = new AtomicReference<>();

  /**
   * @param limit the most tasks that are polled at once
   */
  Poller(TaskCalls calls, OpenTasks open, int limit) {
    this.calls = calls;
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
    List<TaskCalls.Item> answers =
        calls.getAll(tasks.stream().map(PollQueue.Entry::id).toList(), WAIT);
    requeue(tasks, answers);
    for (int i = 0; i < answers.size(); i++) {
      Optional<Reply<TaskView>> task = answers.get(i).task();
      if (task.isEmpty()) {
        open.lost(tasks.get(i).id(), answers.get(i).refusal().orElseThrow().message());
      } else if (task.get().value().status().terminal()) {
        open.ended(task.get());
      } else {
        open.isStillOpen(task.get().value());
      }
    }
  }

  private synchronized void requeue(List<PollQueue.Entry> tasks, List<TaskCalls.Item> answers) {
    for (int i = 0; i < answers.size(); i++) {
      Optional<TaskStatus> status = answers.get(i).task().map(it -> it.value().status());
      if (!status.equals(Optional.of(TaskStatus.QUEUED))) {
        queue.hasStarted(tasks.get(i));
      }
      if (status.filter(it -> !it.terminal()).isPresent()) {
        queue.putBack(tasks.get(i));
      }
    }
    notifyAll();
  }
}
