package dev.mesh.cli.job;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.Pause;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Reply;
import dev.mesh.client.TaskCalls;
import dev.mesh.task.TaskView;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Submits many tasks and tracks them until they end.
 *
 * <p>Tasks are submitted as they arrive, in {@link Batches}. One batch is under way at a time,
 * because a task may wait for an earlier one. {@link OpenTasks} bounds their number, {@link
 * Submitter} sends them, and {@link Poller} waits for their ends.
 */
public final class Job {
  /** Receives the outcome of each task, on several threads. */
  public interface Listener {
    /** Called when a majority of the replicas have the task on disk. */
    void accepted(String id);

    /** Called when the mesh has refused the task, or has not confirmed it in time. */
    void refused(String id, String reason, JsonNode answer);

    /** Called again and again for a task that has not ended yet. */
    default void open(TaskView task) {}

    /**
     * Called as soon as a task has ended, whatever the {@link Order}, and before another task takes
     * its place. May block.
     */
    default void arrived(TaskView task) {}

    /** Called when an accepted task has ended, in the job's {@link Order}. */
    void ended(Reply<TaskView> task);

    /** Called when the mesh no longer knows a task that it has accepted. */
    void lost(String id, String reason);
  }

  /** The order in which a job reports the outcomes. */
  public enum Order {
    AS_ENDED,
    AS_SUBMITTED
  }

  /**
   * How a job runs its tasks.
   *
   * @param limit the most tasks that may be in the mesh at once, if fewer than {@link #MAX_OPEN}
   * @param onConflict gets a task whose id another task has. Returns whether it has changed the
   *     task, which is then submitted again
   */
  public record Options(Order order, OptionalInt limit, Predicate<ObjectNode> onConflict) {
    public static Options of(Order order) {
      return new Options(order, OptionalInt.empty(), task -> false);
    }
  }

  /** The most tasks that are submitted and not yet reported. */
  public static final int MAX_OPEN = 1_000;

  static final long PAUSE_MILLIS = 100;

  private final boolean isLimited;
  private final OpenTasks open;
  private final Poller poller;
  private final Submitter submitter;
  private volatile boolean isHalted;
  private volatile boolean mustCancel;

  /**
   * @param client the client for all requests; it must have been created with the same {@code
   *     retryTimeout}
   */
  public Job(MeshClient client, Duration retryTimeout, Listener listener, Options options) {
    int limit = Math.min(options.limit().orElse(MAX_OPEN), MAX_OPEN);
    this.isLimited = limit < MAX_OPEN;
    this.open = new OpenTasks(listener, options.order(), limit);
    TaskCalls tasks = new TaskCalls(client).withReferences();
    this.poller = new Poller(tasks, open, limit);
    this.submitter = new Submitter(tasks, retryTimeout, open, poller, options.onConflict());
  }

  /** Creates a job that reports each outcome as soon as it arrives. */
  public Job(MeshClient client, Duration retryTimeout, Listener listener) {
    this(client, retryTimeout, listener, Options.of(Order.AS_ENDED));
  }

  /**
   * Runs the tasks and returns when each has ended, was refused or is lost.
   *
   * @param tasks the tasks to run; each must have an {@code id}. Another thread reads them. If it
   *     fails, the earlier tasks still run, and this method then throws that failure
   * @throws ClientException if no peer answers any more
   */
  public void run(Iterator<ObjectNode> tasks) {
    Batches batches = new Batches();
    ExecutorService reader = Executors.newSingleThreadExecutor(Job::daemon);
    try {
      CompletableFuture<Void> reading =
          CompletableFuture.runAsync(() -> batches.fill(tasks), reader);
      follow(() -> {
        while (!isHalted && batches.hasMore()) {
          checkFailure();
          submit(batches.take(PAUSE_MILLIS));
        }
      });
      if (!isHalted) { // otherwise the reader may still wait for its input
        reading.join();
      }
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    } finally {
      reader.shutdownNow();
    }
  }

  /** Submits a batch as a whole, or under a limit in parts, as soon as places are free. */
  private void submit(List<ObjectNode> batch) {
    int next = 0;
    while (next < batch.size() && awaitRoom(isLimited ? 1 : batch.size())) {
      int end = Math.min(batch.size(), next + open.room());
      if (isHalted) {
        return; // the task that has halted the job may have made some of this room
      }
      // Waiting for the results saves the polls, but delays the next submission.
      boolean mayWait = open.isEmpty() && (!isLimited || open.room() == 1);
      submitter.submit(batch.subList(next, end), mayWait);
      next = end;
    }
  }

  /** Runs failed tasks again, and returns when each has ended. */
  public void retry(Stream<String> ids) {
    follow(() -> ids.takeWhile(id -> awaitRoom(1)).forEachOrdered(submitter::retry));
  }

  /** Submits tasks on this thread, while other threads poll them until they end. */
  private void follow(Runnable submission) {
    poller.start();
    try {
      submission.run();
      await(() -> mustCancel || open.isEmpty());
      if (mustCancel) {
        submitter.cancelAll();
        await(open::isEmpty);
      }
    } finally {
      poller.stop();
    }
  }

  /**
   * Submits no more tasks. {@link #run} returns when the submitted tasks have ended. Does not
   * block, so a listener may call this method.
   *
   * @param cancels whether to cancel the submitted tasks
   */
  public void halt(boolean cancels) {
    isHalted = true;
    if (cancels) {
      mustCancel = true;
    }
    open.wake();
  }

  /**
   * Cancels the tasks that have not ended, and submits no more. Call this method only when the
   * process is exiting, because {@link #run} may never return afterwards. May be called from any
   * thread.
   *
   * @return the number of cancellations that the mesh confirmed in time
   */
  public int cancel() {
    return submitter.close() ? submitter.cancelAll() : 0;
  }

  /** Waits until {@code count} more tasks fit. Returns false if the job is halted. */
  private boolean awaitRoom(int count) {
    await(() -> isHalted || open.room() >= count);
    return !isHalted;
  }

  private void await(BooleanSupplier condition) {
    try {
      boolean isMet;
      do {
        isMet = open.await(condition, PAUSE_MILLIS);
        checkFailure();
      } while (!isMet);
    } catch (InterruptedException e) {
      throw Pause.interrupted();
    }
  }

  /**
   * Checks that the job is still polling its tasks. Call this method regularly while waiting for
   * tasks to end.
   *
   * @throws ClientException if the job has given up, for example because no peer answers
   */
  public void checkFailure() {
    poller.checkFailure();
  }

  static Thread daemon(Runnable work) {
    Thread thread = new Thread(work, "mesh-job");
    thread.setDaemon(true);
    return thread;
  }
}
