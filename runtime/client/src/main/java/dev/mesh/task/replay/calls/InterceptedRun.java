package dev.mesh.task.replay.calls;

import dev.mesh.task.Interceptor;
import dev.mesh.task.Task;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.replay.flow.CallNames;
import dev.mesh.task.replay.flow.RunThreads;
import dev.mesh.task.replay.flow.Scopes;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.transfer.ChunkSources;
import dev.mesh.task.usercode.Interceptors;
import dev.mesh.task.usercode.Interrupter;
import dev.mesh.task.usercode.ThreadContext;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/**
 * A run as interceptors see it. It has no call that touches the history, so an interceptor may come
 * or go while tasks are open.
 */
public final class InterceptedRun implements Interceptor.Run {
  /** Ends the pass of the undos like a wait, because a return would stand for a result. */
  private static final class UndosEnded extends Error {
    private static final long serialVersionUID = 1L;

    UndosEnded() {
      super("the undos of this run have ended; do not catch this error", null, false, false);
    }
  }

  private final Supplier<RunInput> task;
  private final Supplier<String> shownId;
  private final Scopes scopes;
  private final Interceptors interceptors;
  private final ChunkSources tries;
  private final RunEnd end;
  private volatile boolean isInside;

  public InterceptedRun(
      Supplier<RunInput> task,
      Supplier<String> shownId,
      Scopes scopes,
      Interceptors interceptors,
      ChunkSources tries,
      RunEnd end) {
    this.task = task;
    this.shownId = shownId;
    this.scopes = scopes;
    this.interceptors = interceptors;
    this.tries = tries;
    this.end = end;
  }

  public <T, E extends Throwable> T callHandler(Interceptors.Work<T, E> handler) throws E {
    if (interceptors.isEmpty()) {
      return handler.call();
    }
    return interceptors.run(
        this,
        () -> {
          scopes.main.carried.noteHandler(RunThreads.guard);
          isInside = true;
          try {
            return handler.call();
          } finally {
            isInside = false;
          }
        });
  }

  /**
   * Runs undos inside the interceptors. After the handler, that takes a second pass, because the
   * end of the first one decides whether anything is undone.
   */
  public void callUndos(Runnable undos) {
    if (isInside || interceptors.isEmpty()) {
      undos.run();
      return;
    }
    AtomicReference<Runnable> outcome = new AtomicReference<>();
    try {
      callHandler(() -> {
        outcome.set(outcomeOf(undos));
        throw new UndosEnded();
      });
    } catch (Exception | Error thrown) {
      if (outcome.get() == null) {
        throw end.workerFailed("pass its interceptors for the undos", thrown);
      }
    }
    outcome.get().run();
  }

  /** Runs code, and returns an action that returns or throws as that code did. */
  private static Runnable outcomeOf(Runnable code) {
    try {
      code.run();
      return () -> {};
    } catch (RuntimeException | Error thrown) {
      return () -> {
        throw thrown;
      };
    }
  }

  /** Returns the work of a step inside the interceptors, with the context of this thread. */
  public Callable<byte[]> wrapStep(String step, Callable<byte[]> work) {
    boolean isPlain = interceptors.isEmpty() || CallNames.isDrawn(step);
    Callable<byte[]> whole = isPlain ? work : () -> callStep(step, work);
    ThreadContext carried = scopes.current().carried;
    return carried.asHandler(() -> carried.wrap(step, RunThreads.guard, whole));
  }

  /** Returns a new child as the interceptors pass it on. */
  Task startChild(Task child) {
    return scopes.current().carried.asHandler(() -> interceptors.start(child));
  }

  /** An interceptor may wait through a time-out or a stop, and the handler may have gone on. */
  private byte[] callStep(String step, Callable<byte[]> work) throws Exception {
    ChunkSources.Source thisTry = tries.ofThisStep();
    Interrupter thread = Interrupter.ofThisThread();
    long interrupts = thread.count();
    return interceptors.step(
        this,
        step,
        () -> {
          if (thisTry.hasEnded() || thread.count() != interrupts) {
            throw new InterruptedException("this try of step '%s' is over".formatted(step));
          }
          return work.call();
        });
  }

  @Override
  public String id() {
    return shownId.get();
  }

  @Override
  public String kind() {
    return task.get().kind();
  }

  @Override
  public int attempt() {
    return task.get().attempt();
  }

  @Override
  public TaskMetadata metadata() {
    return task.get().metadata();
  }

  @Override
  public <T> void carry(ThreadLocal<T> variable, T value) {
    scopes.main.carried.bind(Objects.requireNonNull(variable), value);
  }

  @Override
  public String toString() {
    return "run %d of task '%s'".formatted(attempt(), id());
  }
}
