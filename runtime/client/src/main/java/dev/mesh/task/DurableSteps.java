package dev.mesh.task;

import dev.mesh.persistence.serialization.JsonValues;
import dev.mesh.protocols.Bytes;
import java.time.Duration;
import java.util.concurrent.Callable;

/**
 * Divides the work of a handler into steps whose results survive a failure of the handler.
 *
 * <pre>{@code
 * mesh.tasks().handle("order", steps -> {
 *   String receipt = steps.step("charge", String.class, () -> "paid");
 *   steps.signal("approved");
 *   steps.step("ship", () -> System.out.println("shipping what was " + receipt));
 *   return CompletableFuture.completedStage(new byte[0]);
 * });
 * }</pre>
 *
 * <p>The mesh stores the result of each finished step before the next one begins. After a failure
 * or a wait, the handler runs again from the beginning, perhaps at another peer, and finished steps
 * return their stored results without running.
 *
 * <p>Code between the steps runs each time, so everything with a side effect belongs in a step. A
 * step runs again if its peer is lost before the mesh has stored its result, or if the step has
 * failed. So do not catch the failure of a step; if the handler must react to an error, return that
 * error as the step's result.
 *
 * <p>Steps run one after the other. Each needs a unique name of 1 to 100 characters of {@code
 * [A-Za-z0-9._-]}. A task can have 1,000 steps with 128 KiB of results, and 1,000 signals with 257
 * KiB.
 *
 * <p>{@link #sleep}, {@link #signal} and {@link #run} end the present run with an {@link Error},
 * which a handler must not catch. The task then needs neither a thread nor a slot until its wait is
 * over.
 */
public interface DurableSteps {
  /** Work without a result. */
  @FunctionalInterface
  interface Action {
    void run() throws Exception;
  }

  /**
   * Runs a step and returns its result, or returns the stored result if the step has finished
   * before.
   */
  byte[] step(String name, Callable<byte[]> work) throws Exception;

  /** Runs a step whose result is an object, which is stored as JSON. */
  default <T> T step(String name, Class<T> type, Callable<T> work) throws Exception {
    byte[] json = step(name, () -> JsonValues.write(work.call()).toArray());
    return JsonValues.read(Bytes.wrap(json), type);
  }

  /** Runs a step without a result, unless it has finished before. */
  default void step(String name, Action work) throws Exception {
    step(
        name,
        () -> {
          work.run();
          return new byte[0];
        });
  }

  /**
   * Waits for at least {@code duration}. Calls of this method have no names and are identified by
   * their order, so the order must be the same in every run.
   */
  void sleep(Duration duration);

  /** Waits for a signal, see {@link Tasks#signal}, and returns its value. */
  byte[] signal(String name);

  /**
   * Runs another task and returns its result. The mesh submits that task once, under an id that is
   * derived from this task's id.
   *
   * @throws TasksException if the other task ends without a result
   */
  byte[] run(Task task) throws InterruptedException;

  /**
   * Lets a handler distinguish old tasks from new ones after the steps in its code have changed.
   * Returns false for an old task, and true for a new one. A task is old if an earlier run finished
   * a step beyond this point without making this call. The answer is the same in all later runs of
   * the task.
   *
   * <p>Without this call, a run fails if it begins a new step after skipping a step that an earlier
   * run has finished. Keep the call in the handler until all tasks that have executed the call have
   * ended.
   */
  boolean version(String name);
}
