package dev.mesh.workflow;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.mesh.task.BuiltInKinds;
import dev.mesh.task.DurableSteps.Action;
import dev.mesh.task.DurableSteps.Expression;
import dev.mesh.task.Task;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.Undo;
import dev.mesh.task.steps.Vote;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.apiguardian.api.API;

/**
 * The calls of a handler for one item of a loop.
 *
 * <pre>{@code
 * workflows.handle(Kind.workflow("greet", Void.class, Void.class), (none, steps) -> {
 *   for (String to : List.of("ada@example.org", "bob@example.org")) {
 *     steps.withId(to).step("mail", () -> mailer.send(steps.idempotencyKey(), to));
 *   }
 *   return null;
 * });
 * }</pre>
 *
 * <p>Each method works like that of {@link Steps}. In an exact kind, its call has the name {@code
 * NAME~ID}, and so finds its own outcome in any order of the items.
 */
public abstract class StepsWithId {

  private final Steps steps;

  @API(status = API.Status.INTERNAL)
  protected StepsWithId(Steps steps) {
    this.steps = steps;
  }

  // ---- steps

  public <T> T step(String name, Class<T> type, Callable<T> work) throws Exception {
    return step(Step.of(name, type, work));
  }

  public <T> T step(String name, TypeReference<T> type, Callable<T> work) throws Exception {
    return step(Step.of(name, type, work));
  }

  public <T> T step(Step<T> step) throws Exception {
    return start(step).get();
  }

  /**
   * Runs a step that returns bytes. For other results, use {@link #step(String, Class, Callable)}.
   */
  public abstract byte[] step(String name, Callable<byte[]> work) throws Exception;

  public void step(String name, Action work) throws Exception {
    step(
        name,
        () -> {
          work.run();
          return new byte[0];
        });
  }

  public abstract void step(String name, Expression work) throws Exception;

  public abstract <T> Pending<T> start(Step<T> step);

  // ---- children

  /** Starts a child without types. Prefer {@link #start(String, TypedTask)}. */
  public abstract Pending<byte[]> start(String name, Task child);

  public <R> Pending<R> start(String name, TypedTask<R> child) {
    return start(name, child.asChildOf(steps)).as(child.kind.resultType);
  }

  public <R> Pending<R> start(String name, TypedTask<R> child, Undo<R> undo) {
    return start(name, child.asChildOf(steps), child.kind.resultType, undo);
  }

  /** Starts a child without a typed kind. Prefer {@link #start(String, TypedTask, Undo)}. */
  public abstract <R> Pending<R> start(
      String name, Task child, TypeReference<R> type, Undo<R> undo);

  /** Starts a detached child without types. Prefer {@link #startDetached(String, TypedTask)}. */
  public abstract Pending<byte[]> startDetached(String name, Task child);

  public <R> Pending<R> startDetached(String name, TypedTask<R> child) {
    return startDetached(name, child.asChildOf(steps)).as(child.kind.resultType);
  }

  public <R> R run(TypedTask<R> child) throws Exception {
    return start(child.kind.name(), child).get();
  }

  public abstract String childId(String name);

  /** Returns the outcome of a superseding task as bytes. Prefer {@link #winner(Kind, String)}. */
  public abstract Pending<byte[]> winner(String name, String taskId);

  public <R> R winner(Kind<?, R> kind, String taskId) throws Exception {
    return winner(BuiltInKinds.WINNER, taskId).as(kind.resultType).get();
  }

  public abstract Pending<Vote.Result> startVote(String name, Vote vote);

  public Vote.Result vote(String name, Vote vote) throws Exception {
    return startVote(name, vote).get();
  }

  // ---- other tasks

  public <T> boolean signalTask(String name, String taskId, Signal<T> signal, T value)
      throws Exception {
    return step(new OtherTasks(steps).signal(name, taskId, signal, value));
  }

  public <T> void signalOrStart(String name, TypedTask<?> task, Signal<T> signal, T value)
      throws Exception {
    step(new OtherTasks(steps).signalOrStart(name, task, signal, value));
  }

  public boolean cancelTask(String name, String taskId) throws Exception {
    return step(new OtherTasks(steps).cancel(name, taskId));
  }

  // ---- timers

  public abstract Pending<Void> timer(String name, Duration duration);
}
