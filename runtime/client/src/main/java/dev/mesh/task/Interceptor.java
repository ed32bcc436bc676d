package dev.mesh.task;

import dev.mesh.task.data.OutgoingSignal;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Code around each start of a task, each signal, each run of a handler and each try of a step.
 *
 * <pre>{@code
 * class Users implements Interceptor {
 *   static final ThreadLocal<String> USER = new ThreadLocal<>();
 *
 *   public void start(Task task, java.util.function.Consumer<Task> next) {
 *     next.accept(USER.get() == null ? task : task.headerIfAbsent("user", USER.get()));
 *   }
 *
 *   public void run(Run run, Next next) throws Exception {
 *     run.carry(USER, run.headers().get("user"));
 *     next.run();
 *   }
 * }
 * }</pre>
 *
 * <p>Each method calls {@code next} once and on its own thread, or throws. It may throw another
 * exception than {@code next} has thrown, but it cannot hide one: if it returns, the exception is
 * thrown again. The first interceptor is the outermost. Implementations must be thread-safe.
 */
public interface Interceptor {
  /** The further interceptors, and then the handler or the step. */
  @FunctionalInterface
  interface Next {
    void run() throws Exception;
  }

  /** A place for handlers that also takes interceptors, such as a test kit. */
  interface Registry {
    void intercept(Interceptor interceptor);
  }

  /** One run of a task's handler. */
  interface Run {
    /** Returns the id of the task, see {@link TaskContext#id}. */
    String id();

    String kind();

    /** Returns the number of this run, see {@link TaskContext#attempt}. */
    int attempt();

    /** Returns the task's headers, tags, tenant and trace. */
    TaskMetadata metadata();

    default Map<String, String> headers() {
      return metadata().headers();
    }

    /**
     * Gives a variable a value for the handler and its steps, on whichever threads they run. Each
     * thread gets its earlier value back afterwards. Call this in {@link Interceptor#run}.
     */
    <T> void carry(ThreadLocal<T> variable, T value);
  }

  /**
   * Wraps the start of a task, on the thread that starts it. A child comes here once, and not in a
   * replay. An exception refuses the task; for a child, it fails the parent's attempt.
   *
   * @param next takes the task with any change but one of its id, key, kind or payload. For a
   *     blocking call of one task, it returns with that call; otherwise it returns at once
   */
  default void start(Task task, Consumer<Task> next) {
    next.accept(task);
  }

  /**
   * Wraps the sending of a typed signal or request, on the sender's thread. An exception refuses
   * the signal. A signal that may start its task comes here inside {@link #start}, with that task's
   * headers.
   *
   * @param next takes the same signal, perhaps with more headers. It returns with a blocking call,
   *     and otherwise at once
   */
  default void signal(OutgoingSignal signal, Consumer<OutgoingSignal> next) {
    next.accept(signal);
  }

  /**
   * Wraps a run of a handler, on the handler's thread. A workflow runs again after each wait. The
   * undos that follow the end of a handler come here in a call of their own.
   *
   * @param next throws an {@link Exception} if the handler fails, and an {@link Error} if the run
   *     ends to wait, and after those undos
   */
  default void run(Run run, Next next) throws Exception {
    next.run();
  }

  /**
   * Wraps a try of a step, on the thread that does its work. A replayed step does not come here.
   */
  default void step(Run run, String name, Next next) throws Exception {
    next.run();
  }
}
