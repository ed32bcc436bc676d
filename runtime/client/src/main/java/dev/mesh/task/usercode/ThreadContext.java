package dev.mesh.task.usercode;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** The context of a handler's thread that its steps and undos see, on whichever thread they run. */
public final class ThreadContext {
  /** Gives work a part of the context that the calling thread has now. */
  private interface Hook {
    Callable<byte[]> wrap(Callable<byte[]> work, Consumer<String> warnings);
  }

  private final List<Hook> hooks = new CopyOnWriteArrayList<>();
  private final List<ThreadLocal<?>> variables = new CopyOnWriteArrayList<>();

  private final List<Binding<?>> bindings = new CopyOnWriteArrayList<>();

  /** The threads that have the handler's context, and how each gets its values back. */
  private final Map<Thread, Deque<Runnable>> restores = new ConcurrentHashMap<>();

  private record Binding<T>(ThreadLocal<T> variable, T value) {
    /** Sets the value, and returns the action that undoes this. */
    Runnable set() {
      T before = variable.get();
      variable.set(value);
      return () -> variable.set(before);
    }
  }

  private record Noted(LogFields fields, ThreadGuard state) {}

  private final Map<String, String> ofTask;
  private final Consumer<String> warnings;
  private volatile Optional<Noted> ofHandler = Optional.empty();

  public ThreadContext(String task, String kind, Consumer<String> warnings) {
    this.warnings = warnings;
    ofTask = Map.of(LogFields.TASK, task, LogFields.KIND, kind);
  }

  /** Returns the fields of this thread, with those of the task. */
  public LogFields logFields() {
    return LogFields.presentWith(ofTask);
  }

  public void add(UnaryOperator<Callable<byte[]>> hook) {
    hooks.add((work, warn) -> hook.apply(work));
  }

  public <T> void add(ThreadLocal<T> variable) {
    if (!variables.contains(variable)) {
      variables.add(variable);
      hooks.add((work, warn) -> carrying(variable, work, warn));
    }
  }

  /** Sets a variable until {@link #clear}, and carries it to steps. */
  public <T> void bind(ThreadLocal<T> variable, T value) {
    Binding<T> binding = new Binding<>(variable, value);
    bindings.add(binding);
    restoresOfThisThread().push(binding.set());
    hooks.add((work, warn) -> carrying(variable, work, warn));
  }

  /**
   * Gives work the value that a variable has now. If an interceptor has bound that value, the work
   * gets the latest such value, because the pass for the undos may have replaced a closed resource.
   */
  private <T> Callable<byte[]> carrying(
      ThreadLocal<T> variable, Callable<byte[]> work, Consumer<String> warn) {
    Binding<T> seen = new Binding<>(variable, variable.get());
    return latestOf(variable).filter(seen::equals).isPresent()
        ? () -> within(latestOf(variable).orElseThrow(), work, warn).call()
        : within(seen, work, warn);
  }

  private Optional<Binding<?>> latestOf(ThreadLocal<?> variable) {
    return bindings.stream().filter(it -> it.variable().equals(variable)).reduce((a, b) -> b);
  }

  /** Notes the context that the interceptors have given the handler's thread. */
  public void noteHandler(ThreadGuard framework) {
    restoresOfThisThread();
    ofHandler = Optional.of(new Noted(logFields(), framework.carrying()));
  }

  /** Gives a further thread the context of the handler, until it calls {@link #clear}. */
  public void enter() {
    Noted noted = ofHandler.orElseGet(() -> new Noted(logFields(), ThreadGuard.NONE));
    Deque<Runnable> undo = restoresOfThisThread();
    undo.push(noted.fields().enter()::leave);
    undo.push(noted.state().enter()::leave);
    bindings.forEach(it -> undo.push(it.set()));
  }

  /**
   * Makes a call in the context that the interceptors have set, also on a thread of some pool. Such
   * a thread has no context, or that of another task.
   */
  public <T> T asHandler(Supplier<T> call) {
    if (ofHandler.isEmpty() || restores.containsKey(Thread.currentThread())) {
      return call.get();
    }
    enter();
    try {
      return call.get();
    } finally {
      restore();
    }
  }

  private Deque<Runnable> restoresOfThisThread() {
    return restores.computeIfAbsent(Thread.currentThread(), any -> new ArrayDeque<>());
  }

  private void restore() {
    Deque<Runnable> own = restores.remove(Thread.currentThread());
    if (own != null) {
      own.forEach(Runnable::run);
    }
  }

  private static Callable<byte[]> within(
      Binding<?> binding, Callable<byte[]> work, Consumer<String> warnings) {
    return () -> {
      Runnable restore = binding.set();
      try {
        byte[] result = work.call();
        Object left = binding.variable().get();
        if (left != null && !left.equals(binding.value())) {
          warnings.accept(
              "a step has set a carried ThreadLocal, and that value ends with the step; let the step return the value, and set it in the handler");
        }
        return result;
      } finally {
        restore.run();
      }
    };
  }

  /** Returns the work of a step with the context that this thread has now. */
  public Callable<byte[]> wrap(String step, ThreadGuard framework, Callable<byte[]> work) {
    Callable<byte[]> wrapped = hooked(work, warnings);
    Map<String, String> ofStep =
        Map.of(
            LogFields.TASK,
            ofTask.get(LogFields.TASK),
            LogFields.KIND,
            ofTask.get(LogFields.KIND),
            LogFields.STEP,
            step);
    return withFields(LogFields.presentWith(ofStep), guarded(framework.carrying(), wrapped));
  }

  /** Works like {@link #wrap} for an undo, which may set variables for its own steps. */
  public Callable<byte[]> wrapUndo(ThreadGuard framework, Callable<byte[]> undo) {
    return withFields(logFields(), guarded(framework.snapshot(), hooked(undo, warning -> {})));
  }

  private Callable<byte[]> hooked(Callable<byte[]> work, Consumer<String> warn) {
    Callable<byte[]> wrapped = work;
    for (Hook hook : hooks) {
      wrapped = hook.wrap(wrapped, warn);
    }
    return wrapped;
  }

  private static Callable<byte[]> guarded(ThreadGuard guard, Callable<byte[]> work) {
    return () -> {
      ThreadGuard.Scope scope = guard.enter();
      try {
        return work.call();
      } finally {
        scope.leave();
      }
    };
  }

  private static Callable<byte[]> withFields(LogFields fields, Callable<byte[]> work) {
    return () -> {
      LogFields.Scope scope = fields.enter();
      try {
        return work.call();
      } finally {
        scope.leave();
      }
    };
  }

  /** Removes the values of this thread, which will run other tasks. */
  public void clear() {
    variables.forEach(ThreadLocal::remove);
    restore();
  }
}
