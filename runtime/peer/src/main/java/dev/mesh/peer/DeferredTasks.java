package dev.mesh.peer;

import dev.mesh.groups.calls.CallsUnderWay;
import dev.mesh.persistence.Failures;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.protocols.PeerId;
import dev.mesh.task.Task;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskGroup;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskResult;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The {@link Tasks} of a peer that may not be ready yet. Keeps handlers and calls until {@link
 * #forwardTo}, and then passes the calls on in their order. Thread-safe.
 */
public final class DeferredTasks implements Tasks {
  /** How long a call waits for the peer to become ready. */
  public static final Duration TIMEOUT = Duration.ofSeconds(30);

  static final int MAX_WAITING = 10_000;

  private final OpenCalls calls;
  private final CallsUnderWay.Counter underWay;
  private final Duration timeout;
  private final Supplier<String> waitReason;
  private final Map<String, TaskHandler> handlers = new HashMap<>();
  private final Deque<CompletableFuture<Tasks>> waiting = new ArrayDeque<>();
  private Tasks target; // null until the peer is ready

  /** Whether all kept calls have been passed on, so that further calls need no lock. */
  private volatile boolean isForwarding;

  /**
   * @param waitReason returns what the peer is waiting for
   */
  public DeferredTasks(ActorSystem<?> system, Duration timeout, Supplier<String> waitReason) {
    this.calls = OpenCalls.get(system);
    this.underWay = CallsUnderWay.get(system).toTasks();
    this.timeout = timeout;
    this.waitReason = waitReason;
  }

  /** Forwards the kept handlers and calls, and all later ones, to {@code ready}. */
  public synchronized void forwardTo(Tasks ready) {
    handlers.forEach(ready::handle);
    handlers.clear();
    target = ready;
    while (!waiting.isEmpty()) {
      waiting.remove().complete(ready);
    }
    isForwarding = true;
  }

  private <T> CompletionStage<T> whenReady(Function<Tasks, CompletionStage<T>> request) {
    if (!isForwarding) {
      synchronized (this) {
        if (target == null) {
          return underWay.add(awaitTurn().thenCompose(request));
        }
      }
    }
    return underWay.add(request.apply(target));
  }

  private CompletionStage<Tasks> awaitTurn() {
    while (!waiting.isEmpty() && waiting.peek().isDone()) {
      waiting.remove(); // drops a call that has timed out
    }
    if (waiting.size() >= MAX_WAITING) {
      return CompletableFuture.failedStage(
          notReady(Code.TOO_MUCH, MAX_WAITING + " calls are waiting"));
    }
    waiting.add(calls.open(timeout, (why, uncertain) -> notReady(Code.UNAVAILABLE, why)));
    return waiting.getLast();
  }

  private TasksException notReady(Code code, String why) {
    return new TasksException(
        code,
        "%s, and this peer is not ready (%s); wait for Mesh.ready()"
            .formatted(why, waitReason.get()));
  }

  @Override
  public synchronized void handle(String kind, TaskHandler handler) {
    if (target == null) {
      handlers.put(Task.checkKind(kind), Objects.requireNonNull(handler));
    } else {
      target.handle(kind, handler);
    }
  }

  @Override
  public CompletionStage<List<Outcome>> enqueueAll(List<Task> all) {
    List<Task> copy = List.copyOf(all);
    return whenReady(tasks -> tasks.enqueueAll(copy))
        .exceptionallyCompose(
            failure ->
                Failures.unwrap(failure) instanceof TasksException refusal
                    ? CompletableFuture.completedStage(
                        Collections.nCopies(copy.size(), Outcome.refused(refusal)))
                    : CompletableFuture.failedStage(failure));
  }

  @Override
  public CompletionStage<TaskResult> submit(Task task) {
    return whenReady(tasks -> tasks.submit(task));
  }

  @Override
  public CompletionStage<Submitted> enqueue(Task task) {
    return whenReady(tasks -> tasks.enqueue(task));
  }

  @Override
  public CompletionStage<TaskView> get(String id) {
    return whenReady(tasks -> tasks.get(id));
  }

  @Override
  public CompletionStage<TaskView> await(String id, Duration wait) {
    return whenReady(tasks -> tasks.await(id, wait));
  }

  @Override
  public CompletionStage<TaskView> cancel(String id) {
    return whenReady(tasks -> tasks.cancel(id));
  }

  @Override
  public CompletionStage<TaskView> retry(String id) {
    return whenReady(tasks -> tasks.retry(id));
  }

  @Override
  public CompletionStage<TaskView> assign(String id, PeerId peer) {
    return whenReady(tasks -> tasks.assign(id, peer));
  }

  @Override
  public CompletionStage<TaskView> signal(String id, String name, byte[] value) {
    byte[] copy = value.clone();
    return whenReady(tasks -> tasks.signal(id, name, copy));
  }

  @Override
  public CompletionStage<TaskView> queueSignal(
      String id, String name, String signalId, byte[] value) {
    byte[] copy = value.clone();
    return whenReady(tasks -> tasks.queueSignal(id, name, signalId, copy));
  }

  @Override
  public CompletionStage<List<TaskView>> list(Query query) {
    return whenReady(tasks -> tasks.list(query));
  }

  @Override
  public CompletionStage<TaskDetails> describe(String id, Duration wait) {
    return whenReady(tasks -> tasks.describe(id, wait));
  }

  @Override
  public CompletionStage<TaskPage> search(TaskSearch search) {
    return whenReady(tasks -> tasks.search(search));
  }

  @Override
  public CompletionStage<TaskCounts> counts() {
    return whenReady(Tasks::counts);
  }

  @Override
  public CompletionStage<TaskGroup> group(String name) {
    return whenReady(tasks -> tasks.group(name));
  }

  @Override
  public CompletionStage<TaskGroup> awaitGroup(String name, Duration wait) {
    return whenReady(tasks -> tasks.awaitGroup(name, wait));
  }

  @Override
  public CompletionStage<TaskGroup> cancelGroup(String name) {
    return whenReady(tasks -> tasks.cancelGroup(name));
  }

  @Override
  public CompletionStage<List<String>> pause(String kind) {
    return whenReady(tasks -> tasks.pause(kind));
  }

  @Override
  public CompletionStage<List<String>> resume(String kind) {
    return whenReady(tasks -> tasks.resume(kind));
  }

  @Override
  public CompletionStage<List<String>> paused() {
    return whenReady(Tasks::paused);
  }

  @Override
  public TaskClaims claims() {
    return new DeferredClaims();
  }

  private final class DeferredClaims implements TaskClaims {
    @Override
    public CompletionStage<List<Claimed>> claim(Claim claim) {
      return whenReady(tasks -> tasks.claims().claim(claim));
    }

    @Override
    public CompletionStage<List<Claimed>> claim(Claim claim, CompletionStage<?> abandoned) {
      return whenReady(tasks -> tasks.claims().claim(claim, abandoned));
    }

    @Override
    public CompletionStage<Ready> ready(Set<String> kinds, Optional<String> session) {
      return whenReady(tasks -> tasks.claims().ready(kinds, session));
    }

    @Override
    public CompletionStage<Claimable> claimable(
        Set<String> kinds, Set<String> capabilities, Optional<String> session) {
      return whenReady(tasks -> tasks.claims().claimable(kinds, capabilities, session));
    }

    @Override
    public CompletionStage<TaskView> renew(String id, long token, Optional<String> progress) {
      return whenReady(tasks -> tasks.claims().renew(id, token, progress));
    }

    @Override
    public CompletionStage<TaskView> complete(String id, long token, byte[] result) {
      byte[] copy = result.clone();
      return whenReady(tasks -> tasks.claims().complete(id, token, copy));
    }

    @Override
    public CompletionStage<TaskView> fail(String id, long token, String error) {
      return whenReady(tasks -> tasks.claims().fail(id, token, error));
    }
  }
}
