package dev.mesh.peer;

import dev.mesh.callbacks.Facade;
import dev.mesh.failures.Failures;
import dev.mesh.groups.calls.CallsUnderWay;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.task.HandlerRegistry;
import dev.mesh.task.Task;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.json.TransactionWarning;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Keeps the handlers and the calls for tasks that come before the peer is ready, and passes them on
 * in their order at {@link #forwardTo}. A new method of {@link Tasks} needs no code here.
 * Thread-safe.
 */
public final class EarlyCalls {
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
  public EarlyCalls(ActorSystem<?> system, Duration timeout, Supplier<String> waitReason) {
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

  private synchronized void handle(String kind, TaskHandler handler) {
    if (target == null) {
      handlers.put(Task.checkKind(kind), Objects.requireNonNull(handler));
    } else {
      target.handle(kind, handler);
    }
  }

  /** Returns the tasks of this peer, which can be used before it is ready. */
  public Tasks tasks() {
    return deferring(Tasks.class, ready -> ready);
  }

  @SuppressWarnings("ReferenceEquality") // this is the equals of the proxy
  private <S> S deferring(Class<S> type, Function<Tasks, S> service) {
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          if (method.getReturnType() == CompletionStage.class) {
            return call(service, method, arguments);
          } else if (method.getReturnType() == TaskClaims.class) {
            return deferring(TaskClaims.class, Tasks::claims);
          } else if (method.isDefault()) {
            return InvocationHandler.invokeDefault(proxy, method, arguments);
          } else if (method.getDeclaringClass() == HandlerRegistry.class) {
            handle((String) arguments[0], (TaskHandler) arguments[1]);
            return null;
          }
          return method.getName().equals("equals")
              ? proxy == arguments[0]
              : method.invoke(this, arguments);
        };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  @SuppressWarnings("unchecked") // the method returns a stage
  private CompletionStage<Object> call(
      Function<Tasks, ?> service, Method method, Object[] arguments) {
    for (int i = 0;
        i < method.getParameterCount();
        i++) { // the caller may change its own meanwhile
      if (arguments[i] instanceof byte[] bytes) {
        arguments[i] = bytes.clone();
      } else if (arguments[i] instanceof List<?> list) {
        arguments[i] = List.copyOf(list);
      }
      if (!isForwarding) {
        warnInTransaction(arguments[i]);
      }
    }
    CompletionStage<Object> call =
        whenReady(ready ->
            (CompletionStage<Object>) Facade.invoke(service.apply(ready), method, arguments));
    return method.getName().equals("enqueueAll")
        ? refusingEach(call, ((List<?>) arguments[0]).size())
        : call;
  }

  /** Checks a kept call now, because another thread passes it on. */
  private static void warnInTransaction(Object argument) {
    if (argument instanceof Task task) {
      TransactionWarning.check(task.kind());
    } else if (argument instanceof List<?> list) {
      list.forEach(EarlyCalls::warnInTransaction);
    }
  }

  /** Turns the refusal of a batch into one outcome for each task. */
  private static CompletionStage<Object> refusingEach(CompletionStage<Object> batch, int size) {
    return batch.exceptionallyCompose(failure ->
        Failures.unwrap(failure) instanceof TasksException refusal
            ? CompletableFuture.completedStage(
                Collections.nCopies(size, Tasks.Outcome.refused(refusal)))
            : CompletableFuture.failedStage(failure));
  }
}
