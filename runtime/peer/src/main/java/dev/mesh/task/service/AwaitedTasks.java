package dev.mesh.task.service;

import dev.mesh.callbacks.Callbacks;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.usercode.HandlerCalls;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The tasks whose ends one run of a handler has asked for through {@link dev.mesh.task.Tasks}. A
 * call belongs to the run if it is made on one of the run's threads, or in a callback of an earlier
 * call of the run. Thread-safe.
 */
public final class AwaitedTasks {
  /** A call that waits for a task, with the future that the handler has got. */
  private record Wait(String id, CompletableFuture<?> answer) {}

  private final Set<Wait> open = new LinkedHashSet<>();

  /** Takes the calls of this thread as the run's from now on. */
  void enter() {
    Callbacks.CONTEXT.set(this);
    HandlerCalls.enter();
  }

  void leave() {
    Callbacks.CONTEXT.set(null);
    HandlerCalls.leave();
  }

  /** Returns whether a call on this thread belongs to some run, also to that of a remote worker. */
  public static boolean isCallOfRun() {
    return HandlerCalls.isOnThisThread() || Callbacks.CONTEXT.get() instanceof AwaitedTasks;
  }

  /** Returns the stage for a caller that waits for the end of a task. */
  public static <T> CompletionStage<T> awaiting(String id, CompletionStage<T> end) {
    if (!(Callbacks.CONTEXT.get() instanceof AwaitedTasks run)) {
      return end;
    }
    CompletionStage<T> answer = Callbacks.SHARED.relay(end);
    Wait wait = new Wait(id, answer.toCompletableFuture());
    run.add(wait);
    end.whenComplete((value, failure) -> run.remove(wait));
    return answer;
  }

  private synchronized void add(Wait wait) {
    open.add(wait);
  }

  private synchronized void remove(Wait wait) {
    open.remove(wait);
  }

  /** Returns the id of the first task on whose end a thread or another stage depends. */
  synchronized Optional<String> first() {
    return open.stream()
        .filter(it -> it.answer().getNumberOfDependents() > 0)
        .map(Wait::id)
        .findFirst();
  }

  /** Fails the stages of all open calls. Their tasks go on. */
  void failAll(String why) {
    List<Wait> waits;
    synchronized (this) {
      waits = List.copyOf(open);
      open.clear();
    }
    waits.forEach(it -> it.answer().completeExceptionally(new PermanentFailure(why)));
  }
}
