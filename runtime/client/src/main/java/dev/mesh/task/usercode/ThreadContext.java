package dev.mesh.task.usercode;

import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;

/** The context of a handler's thread that its steps see, on whichever thread they run. */
public final class ThreadContext {
  private final List<UnaryOperator<Callable<byte[]>>> hooks = new CopyOnWriteArrayList<>();
  private final List<ThreadLocal<?>> variables = new CopyOnWriteArrayList<>();

  private final Map<String, String> ofTask;

  public ThreadContext(String task, String kind) {
    ofTask = Map.of(LogFields.TASK, task, LogFields.KIND, kind);
  }

  /** Returns the fields of this thread, with those of the task. */
  public LogFields logFields() {
    return LogFields.presentWith(ofTask);
  }

  public void add(UnaryOperator<Callable<byte[]>> hook) {
    hooks.add(hook);
  }

  public void add(ThreadLocal<?> variable) {
    if (!variables.contains(variable)) {
      variables.add(variable);
      add(work -> withPresentValue(variable, work));
    }
  }

  private static <T> Callable<byte[]> withPresentValue(
      ThreadLocal<T> variable, Callable<byte[]> work) {
    T value = variable.get();
    return () -> {
      T before = variable.get();
      variable.set(value);
      try {
        return work.call();
      } finally {
        variable.set(before);
      }
    };
  }

  /** Returns the work of a step with the context that this thread has now. */
  public Callable<byte[]> wrap(String step, Callable<byte[]> work) {
    Callable<byte[]> wrapped = work;
    for (UnaryOperator<Callable<byte[]>> hook : hooks) {
      wrapped = hook.apply(wrapped);
    }
    return withFields(logFields().with(LogFields.STEP, step), wrapped);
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
  }
}
