package dev.mesh.task.usercode;

import dev.mesh.task.Interceptor;
import dev.mesh.task.Task;
import dev.mesh.task.data.OutgoingSignal;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The interceptors of a peer, a client or a test kit. Holds them to their rules. Thread-safe. */
public final class Interceptors {
  /** The code inside the interceptors. */
  public interface Work<T, E extends Throwable> {
    T call() throws E;
  }

  private interface Part {
    void call(Interceptor interceptor, Interceptor.Next next) throws Exception;
  }

  private volatile List<Interceptor> all = List.of();

  /** Adds an interceptor inside the earlier ones, unless it is one of them. */
  public synchronized void add(Interceptor interceptor) {
    Objects.requireNonNull(interceptor, "the interceptor is null");
    all = Stream.concat(all.stream(), Stream.of(interceptor)).distinct().toList();
  }

  public boolean isEmpty() {
    return all.isEmpty();
  }

  /** Returns a task as the interceptors pass it on. */
  public Task start(Task task) {
    return start(task, Function.identity());
  }

  /** Submits a task inside the interceptors. */
  public <T> T start(Task task, Function<Task, T> submit) {
    return start(all, task, submit);
  }

  /** Works like {@link #start(Task, Function)}, and gives an interceptor's refusal as a stage. */
  public <T> CompletionStage<T> startAsync(
      Task task, Function<Task, ? extends CompletionStage<T>> submit) {
    return staged(() -> start(task, submit));
  }

  private <T> CompletionStage<T> staged(Supplier<CompletionStage<T>> call) {
    if (isEmpty()) {
      return call.get();
    }
    try {
      return call.get();
    } catch (RuntimeException refusal) {
      return CompletableFuture.failedStage(refusal);
    }
  }

  private static <T> T start(List<Interceptor> left, Task task, Function<Task, T> submit) {
    if (left.isEmpty()) {
      return submit.apply(task);
    }
    Interceptor first = left.get(0);
    Passage<T> passage = new Passage<>(first, "start");
    Consumer<Task> next =
        changed -> passage.enter(() -> start(rest(left), sameAs(task, changed, first), submit));
    return passage.through(() -> first.start(task, next));
  }

  /** The caller has the id already, and a replay knows a child by its kind, key and payload. */
  private static Task sameAs(Task task, Task changed, Interceptor by) {
    if (changed == null
        || !changed.id().equals(task.id())
        || !changed.kind().equals(task.kind())
        || !changed.payload().equals(task.payload())) {
      throw new IllegalStateException(
          "the interceptor %s changes the id, key, kind or payload of task '%s'; pass on the same task, with headers or other fields"
              .formatted(by.getClass().getName(), task.id()));
    }
    return changed;
  }

  /** Sends a signal inside the interceptors. */
  public <T> T signal(OutgoingSignal signal, Function<OutgoingSignal, T> send) {
    return signal(all, signal, send);
  }

  private static <T> T signal(
      List<Interceptor> left, OutgoingSignal signal, Function<OutgoingSignal, T> send) {
    if (left.isEmpty()) {
      return send.apply(signal);
    }
    Passage<T> passage = new Passage<>(left.get(0), "signal");
    Consumer<OutgoingSignal> next =
        changed -> passage.enter(() -> signal(rest(left), signal.headers(changed.headers()), send));
    return passage.through(() -> left.get(0).signal(signal, next));
  }

  /**
   * Works like {@link #signal(OutgoingSignal, Function)}, and gives an interceptor's refusal as a
   * stage.
   */
  public <T> CompletionStage<T> signalAsync(
      OutgoingSignal signal, Function<OutgoingSignal, CompletionStage<T>> send) {
    return staged(() -> signal(signal, send));
  }

  /**
   * Sends a signal that may start a task. The interceptors see it with the task's headers. If they
   * change none, it goes without any, because those are the default at each feature level.
   */
  public <T> T startingSignal(Task task, OutgoingSignal signal, Function<OutgoingSignal, T> send) {
    Map<String, String> ofTask = task.metadata().headers();
    return signal(
        signal.headers(ofTask),
        it -> send.apply(it.headers().equals(ofTask) ? it.headers(Map.of()) : it));
  }

  public <T, E extends Throwable> T run(Interceptor.Run run, Work<T, E> handler) throws E {
    return around(all, "run", (it, next) -> it.run(run, next), handler);
  }

  public <T, E extends Throwable> T step(Interceptor.Run run, String name, Work<T, E> work)
      throws E {
    return around(all, "step", (it, next) -> it.step(run, name, next), work);
  }

  private static <T, E extends Throwable> T around(
      List<Interceptor> left, String method, Part part, Work<T, E> work) throws E {
    if (left.isEmpty()) {
      return work.call();
    }
    Passage<T> passage = new Passage<>(left.get(0), method);
    Interceptor.Next next = () -> passage.enter(() -> around(rest(left), method, part, work));
    return passage.through(() -> part.call(left.get(0), next));
  }

  private static List<Interceptor> rest(List<Interceptor> interceptors) {
    return interceptors.subList(1, interceptors.size());
  }

  /** One call of an interceptor, and the outcome of its {@code next}. */
  private static final class Passage<T> {
    private final Interceptor interceptor;
    private final String method;
    private final Thread thread = Thread.currentThread();
    private boolean isEntered;
    private boolean isOver;
    private T result;
    private Throwable failure; // null unless next has thrown

    Passage(Interceptor interceptor, String method) {
      this.interceptor = interceptor;
      this.method = method;
    }

    void enter(Work<T, ?> inner) {
      if (!thread.equals(Thread.currentThread())) {
        throw misuse("calls next on another thread");
      } else if (isEntered || isOver) {
        failure = misuse(isEntered ? "calls next twice" : "calls next after it has returned");
        throw rethrown(failure);
      }
      isEntered = true;
      try {
        result = inner.call();
      } catch (Throwable thrown) {
        failure = thrown;
        throw rethrown(thrown);
      }
    }

    T through(Interceptor.Next call) {
      try {
        call.run();
      } catch (Exception thrown) {
        throw rethrown(thrown);
      } finally {
        isOver = true;
      }
      if (failure != null) {
        throw rethrown(failure);
      } else if (!isEntered) {
        throw misuse("returns without calling next");
      }
      return result;
    }

    private IllegalStateException misuse(String what) {
      return new IllegalStateException(
          "the method %s of the interceptor %s %s; call next once, on the method's own thread, or throw"
              .formatted(method, interceptor.getClass().getName(), what));
    }

    /** Throws a checked exception, too: it goes to code that declares it. */
    @SuppressWarnings("unchecked")
    private static <E extends Throwable> RuntimeException rethrown(Throwable failure) throws E {
      throw (E) failure;
    }
  }
}
