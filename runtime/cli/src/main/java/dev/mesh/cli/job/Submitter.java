package dev.mesh.cli.job;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Pause;
import dev.mesh.client.ClientException;
import dev.mesh.client.Reply;
import dev.mesh.client.TaskCalls;
import dev.mesh.http.json.CallerTrace;
import dev.mesh.task.TaskView;
import dev.mesh.task.json.NewTask;
import dev.mesh.wire.Refusal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Submits, retries and cancels the tasks of a job. The client chooses their ids, so it can safely
 * repeat a submission whose outcome is unknown. Tasks that the mesh cannot accept at the moment are
 * submitted again until the retry time-out expires.
 */
final class Submitter {
  private static final int CANCEL_THREADS = 8;
  private static final long CANCEL_SECONDS = 5;
  private static final Set<String> RETRIED_ERRORS =
      Set.of("too-much", "read-only", "unavailable", "starting", "internal");

  private final TaskCalls calls;
  private final Duration retryTimeout;
  private final OpenTasks open;
  private final Poller poller;
  private final Predicate<ObjectNode> onConflict;

  /** Held during each submission, and never released after {@link #close}. */
  private final ReentrantLock submitting = new ReentrantLock();

  Submitter(
      TaskCalls calls,
      Duration retryTimeout,
      OpenTasks open,
      Poller poller,
      Predicate<ObjectNode> onConflict) {
    this.calls = calls;
    this.retryTimeout = retryTimeout;
    this.open = open;
    this.poller = poller;
    this.onConflict = onConflict;
  }

  /**
   * @param waits whether the peer holds back its answer a little, for the results of quick tasks
   */
  void submit(List<ObjectNode> batch, boolean waits) {
    CallerTrace.ofEnvironment(System.getenv()).ifPresent(trace -> batch.forEach(trace::addTo));
    batch.forEach(task -> open.begin(NewTask.idOf(task)));

    long start = System.nanoTime();
    List<ObjectNode> left = batch;
    while (!left.isEmpty()) {
      List<ObjectNode> tasks = left;
      List<TaskCalls.Item> answers =
          send(() -> calls.submitAll(tasks, waits ? Poller.WAIT : Duration.ZERO));
      boolean mayRetry = System.nanoTime() - start < retryTimeout.toNanos();
      left = new ArrayList<>();
      List<String> toPoll = new ArrayList<>();
      for (int i = 0; i < answers.size(); i++) {
        String refusal = refusal(answers.get(i));
        if ((mayRetry && RETRIED_ERRORS.contains(refusal))
            || (refusal.equals("conflict") && onConflict.test(tasks.get(i)))) {
          left.add(tasks.get(i));
        } else if (!reportIfFinal(NewTask.idOf(tasks.get(i)), answers.get(i))) {
          toPoll.add(NewTask.idOf(tasks.get(i)));
        }
      }
      poller.add(toPoll);
      if (mayRetry && answers.stream().map(Submitter::refusal).anyMatch(RETRIED_ERRORS::contains)) {
        Pause.millis(Job.PAUSE_MILLIS);
      }
    }
  }

  /** Returns the code of a refusal, or an empty text. */
  private static String refusal(TaskCalls.Item answer) {
    return answer.refusal().map(Refusal::error).orElse("");
  }

  /**
   * Returns false if the task must be polled. Without a wait, a peer sends only the id and the
   * status.
   */
  private boolean reportIfFinal(String id, TaskCalls.Item answer) {
    if (answer.refusal().isPresent()) {
      open.refused(id, answer.refusal().get().message(), answer.json());
      return true;
    }
    open.accepted(id);
    Reply<TaskView> task = answer.task().orElseThrow();
    boolean isFinal = task.value().status().terminal() && !task.value().kind().isEmpty();
    if (isFinal) {
      open.ended(task);
    }
    return isFinal;
  }

  void retry(String id) {
    open.begin(id);
    try {
      send(() -> calls.retry(id));
      open.accepted(id);
      poller.add(List.of(id));
    } catch (ClientException e) {
      if (ExitCode.of(e) != ExitCode.FAILED) {
        throw e;
      }
      open.lost(id, e.getMessage()); // e.g. the task was deleted
    }
  }

  private <T> T send(Supplier<T> request) {
    submitting.lock();
    try {
      return request.get();
    } finally {
      submitting.unlock();
    }
  }

  /** Blocks all later submissions. Returns false if the present one gets no answer in time. */
  boolean close() {
    try {
      return submitting.tryLock(CANCEL_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      throw Pause.interrupted();
    }
  }

  /**
   * Cancels the unfinished tasks. The newest go first, so that they do not start in the slots of
   * the oldest. Gives up when the mesh confirms nothing for {@value #CANCEL_SECONDS} s.
   *
   * @return the number of cancellations that the mesh has confirmed
   */
  int cancelAll() {
    AtomicInteger cancelled = new AtomicInteger();
    ExecutorService requests = Executors.newFixedThreadPool(CANCEL_THREADS, Job::daemon);
    List<String> ids = open.unfinished();
    for (int i = ids.size() - 1; i >= 0; i--) {
      String id = ids.get(i);
      requests.execute(() -> cancelled.addAndGet(cancel(id) ? 1 : 0));
    }
    requests.shutdown();
    try {
      int before;
      do {
        before = cancelled.get();
      } while (!requests.awaitTermination(CANCEL_SECONDS, TimeUnit.SECONDS)
          && cancelled.get() > before);
      return cancelled.get();
    } catch (InterruptedException e) {
      throw Pause.interrupted();
    } finally {
      requests.shutdownNow();
    }
  }

  private boolean cancel(String id) {
    try {
      calls.cancel(id);
      return true;
    } catch (ClientException e) {
      return false; // the mesh has not accepted the task, or no peer answers
    }
  }
}
