package dev.mesh.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Urls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Submits many tasks and tracks them until they end.
 *
 * <p>Tasks are submitted as they arrive, in {@link Batches}. One batch is under way at a time,
 * because a task may wait for an earlier one. At most {@value #MAX_OPEN} are open (submitted but
 * not ended) at once. The client chooses their ids, so it can safely repeat a submission whose
 * outcome is unknown. Tasks that the mesh cannot accept at the moment are submitted again until the
 * retry time-out expires.
 */
public final class Job {
  /** Receives the outcome of each task, on several threads. */
  public interface Listener {
    /** Called when a majority of the replicas have the task on disk. */
    void accepted(String id);

    /** Called when the mesh has refused the task, or has not confirmed it in time. */
    void refused(String id, JsonNode error);

    /** Called when an accepted task has ended. */
    void ended(JsonNode task);

    /** Called when the mesh no longer knows a task that it has accepted. */
    void lost(String id, String reason);
  }

  /** The order in which a job reports the outcomes. */
  public enum Order {
    AS_ENDED,
    AS_SUBMITTED
  }

  public static final int MAX_OPEN = 1_000;

  private static final int POLLERS = 8;
  private static final Duration POLL_WAIT = Duration.ofMillis(250);

  /** The maximum number of tasks whose status is polled in one request. */
  private static final int POLLED_TASKS = 50;

  /**
   * The maximum total length of the task ids in one request. The limit is needed because the ids
   * are part of the URL.
   */
  private static final int POLLED_CHARS = 1_500;

  private static final long PAUSE_MILLIS = 100;
  private static final long CANCEL_SECONDS = 5;
  private static final Set<String> RETRIED_ERRORS =
      Set.of("too-much", "read-only", "unavailable", "starting", "internal");

  private final MeshClient client;
  private final Duration retryTimeout;
  private final Listener listener;
  private final Optional<ReportOrder> order;
  private final Semaphore places = new Semaphore(MAX_OPEN);

  /** The accepted tasks whose status is polled next. */
  private final LinkedBlockingQueue<String> toPoll = new LinkedBlockingQueue<>();

  /** The tasks that were submitted and have not ended. */
  private final Set<String> unfinished = ConcurrentHashMap.newKeySet();

  /** Held during each submission, and never released once the job is cancelled. */
  private final ReentrantLock submitting = new ReentrantLock();

  private final AtomicReference<RuntimeException> failure = new AtomicReference<>();

  /**
   * @param client the client for all requests; it must have been created with the same {@code
   *     retryTimeout}
   */
  public Job(MeshClient client, Duration retryTimeout, Listener listener, Order order) {
    this.client = client;
    this.retryTimeout = retryTimeout;
    this.listener = listener;
    this.order = order == Order.AS_SUBMITTED ? Optional.of(new ReportOrder()) : Optional.empty();
  }

  /** Creates a job that reports each outcome as soon as it arrives. */
  public Job(MeshClient client, Duration retryTimeout, Listener listener) {
    this(client, retryTimeout, listener, Order.AS_ENDED);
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
      follow(
          () -> {
            while (batches.hasMore()) {
              List<ObjectNode> batch = batches.take(PAUSE_MILLIS);
              awaitRoom(batch.size());
              submit(batch);
            }
          });
      reading.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    } finally {
      reader.shutdownNow();
    }
  }

  /** Runs failed tasks again, and returns when each has ended. */
  public void retry(List<String> ids) {
    follow(
        () -> {
          for (String id : ids) {
            awaitRoom(1);
            begin(id);
            try {
              submit(() -> client.post(path(id) + "/retry", Console.MAPPER.createObjectNode()));
              accepted(id);
            } catch (ClientException e) {
              if (ExitCode.of(e) != ExitCode.FAILED) {
                throw e;
              }
              end(id, () -> listener.lost(id, e.getMessage())); // e.g. the task was deleted
            }
          }
        });
  }

  /** Submits tasks on this thread, while other threads poll them until they end. */
  private void follow(Runnable submission) {
    ExecutorService followers = Executors.newFixedThreadPool(POLLERS, Job::daemon);
    try {
      for (int i = 0; i < POLLERS; i++) {
        followers.execute(this::follow);
      }
      submission.run();
      awaitRoom(MAX_OPEN); // waits until every task has ended
    } finally {
      followers.shutdownNow();
    }
  }

  /**
   * Cancels the tasks that have not ended, and submits no more. Call this method only when the
   * process is exiting, because {@link #run} may never return afterwards. May be called from any
   * thread.
   *
   * @return the number of cancellations that the mesh confirmed in time
   */
  public int cancel() {
    AtomicInteger cancelled = new AtomicInteger();
    ExecutorService requests = Executors.newFixedThreadPool(POLLERS, Job::daemon);
    try {
      if (!submitting.tryLock(CANCEL_SECONDS, TimeUnit.SECONDS)) {
        return 0; // no peer answers
      }
      for (String id : unfinished) {
        requests.execute(
            () -> {
              try {
                client.delete(path(id));
                cancelled.incrementAndGet();
              } catch (ClientException e) {
                // the mesh has not accepted the task, or no peer answers
              }
            });
      }
      requests.shutdown();
      if (!requests.awaitTermination(CANCEL_SECONDS, TimeUnit.SECONDS)) {
        requests.shutdownNow();
      }
      return cancelled.get();
    } catch (InterruptedException e) {
      throw Pause.interrupted();
    }
  }

  private static String path(String id) {
    return "/v1/tasks/" + Urls.encode(id);
  }

  private static Thread daemon(Runnable work) {
    Thread thread = new Thread(work, "mesh-job");
    thread.setDaemon(true);
    return thread;
  }

  /**
   * Waits until {@code count} more tasks fit within {@link #MAX_OPEN}. Fails if a polling thread
   * has failed.
   */
  private void awaitRoom(int count) {
    try {
      boolean taken;
      do {
        taken = places.tryAcquire(count, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
        checkFailure();
      } while (!taken);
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
    if (failure.get() != null) {
      throw failure.get();
    }
  }

  private void submit(List<ObjectNode> batch) {
    batch.forEach(task -> begin(id(task)));
    long start = System.nanoTime();
    List<ObjectNode> left = batch;
    while (!left.isEmpty()) {
      List<ObjectNode> tasks = left;
      List<JsonNode> answers = submit(() -> client.postLines("/v1/tasks?wait=" + POLL_WAIT, tasks));
      boolean mayRetry = System.nanoTime() - start < retryTimeout.toNanos();
      List<ObjectNode> retried = new ArrayList<>();
      for (int i = 0; i < answers.size(); i++) {
        if (mayRetry && isTemporaryRefusal(answers.get(i))) {
          retried.add(left.get(i));
        } else {
          handleAnswer(id(left.get(i)), answers.get(i));
        }
      }
      left = retried;
      if (!left.isEmpty()) {
        Pause.millis(PAUSE_MILLIS);
      }
    }
  }

  private static String id(JsonNode task) {
    return task.path("id").asText();
  }

  private <T> T submit(Supplier<T> request) {
    submitting.lock();
    try {
      return request.get();
    } finally {
      submitting.unlock();
    }
  }

  private void begin(String id) {
    unfinished.add(id);
    order.ifPresent(it -> it.add(id));
  }

  /** Reports the end of a task, and makes room for one more open task. */
  private void end(String id, Runnable report) {
    Runnable all =
        () -> {
          report.run();
          places.release();
        };
    unfinished.remove(id);
    order.ifPresentOrElse(it -> it.run(id, all), all);
  }

  /** Tells a refusal from a failed task, which has an {@code error} too. */
  private static boolean isTemporaryRefusal(JsonNode answer) {
    return !answer.has("status") && RETRIED_ERRORS.contains(answer.path("error").asText());
  }

  /** Reports a quick task at once. A peer of an older release sends only its id and status. */
  private void handleAnswer(String id, JsonNode answer) {
    if (!answer.has("status")) {
      end(id, () -> listener.refused(id, answer));
    } else if (TaskText.hasEnded(answer) && answer.has("kind")) {
      listener.accepted(id);
      end(id, () -> listener.ended(answer));
    } else {
      accepted(id);
    }
  }

  private void accepted(String id) {
    listener.accepted(id);
    toPoll.add(id);
  }

  private void follow() {
    try {
      while (!Thread.currentThread().isInterrupted()) {
        poll(nextToPoll());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      failure.compareAndSet(null, e);
    }
  }

  /** Waits for an accepted task, then returns as many accepted tasks as fit into one request. */
  private List<String> nextToPoll() throws InterruptedException {
    List<String> ids = new ArrayList<>();
    int length = 0;
    for (String id = toPoll.take();
        id != null;
        id = ids.size() < POLLED_TASKS ? toPoll.poll() : null) {
      length += Urls.encode(id).length() + 1;
      if (!ids.isEmpty() && length > POLLED_CHARS) {
        toPoll.add(id);
        break;
      }
      ids.add(id);
    }
    return ids;
  }

  private void poll(List<String> ids) {
    String names = ids.stream().map(Urls::encode).collect(Collectors.joining(","));
    for (JsonNode task : client.get("/v1/tasks?ids=" + names + "&wait=" + POLL_WAIT, POLL_WAIT)) {
      String id = id(task);
      if (!task.has("status")) {
        end(id, () -> listener.lost(id, task.path("message").asText()));
      } else if (TaskText.hasEnded(task)) {
        end(id, () -> listener.ended(task));
      } else {
        toPoll.add(id);
      }
    }
  }
}
