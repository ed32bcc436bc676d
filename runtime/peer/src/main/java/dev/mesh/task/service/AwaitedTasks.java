package dev.mesh.task.service;

import dev.mesh.task.PermanentFailure;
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
  private static final ThreadLocal<AwaitedTasks> OF_THREAD = new ThreadLocal<>();

  /** A call that waits for a task, with the future that the handler has got. */
  private record Wait(String id, CompletableFuture<?> answer) {}

  private final Set<Wait> open = new LinkedHashSet<>();

  /** Takes the calls of this thread as the run's from now on. */
  void enter() {
    OF_THREAD.set(this);
  }

  void leave() {
    OF_THREAD.set(null);
  }

  /** Returns the stage for a caller that waits for the end of a task. */
  public static <T> CompletionStage<T> awaiting(String id, CompletionStage<T> end) {
    AwaitedTasks run = OF_THREAD.get();
    return run == null ? end : run.relay(Optional.of(id), end);
  }

  /** Returns the stage of a short call, whose callbacks may go on to wait for a task. */
  public static <T> CompletionStage<T> following(CompletionStage<T> call) {
    AwaitedTasks run = OF_THREAD.get();
    return run == null ? call : run.relay(Optional.empty(), call);
  }

  private <T> CompletionStage<T> relay(Optional<String> id, CompletionStage<T> call) {
    CompletableFuture<T> answer = call.toCompletableFuture().newIncompleteFuture();
    Optional<Wait> wait = id.map(it -> new Wait(it, answer));
    wait.ifPresent(this::add);
    call.whenComplete(
        (value, failure) -> {
          wait.ifPresent(this::remove);
          AwaitedTasks outer = OF_THREAD.get();
          enter();
          if (failure == null) {
            answer.complete(value);
          } else {
            answer.completeExceptionally(failure);
          }
          OF_THREAD.set(outer);
        });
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
