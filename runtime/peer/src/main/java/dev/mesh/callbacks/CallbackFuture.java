package dev.mesh.callbacks;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * The future that the application gets for a call. A callback thread completes it. If the
 * application cancels or completes the future first, the call is cancelled.
 */
final class CallbackFuture<T> extends CompletableFuture<T> {
  private record Answer<T>(T value, Throwable failure) {}

  private final Lane lane;
  private final Lane spareThreads;
  private final Future<?> call;
  private final Consumer<? super T> discard;
  private final Optional<RunningCallback> caller = RunningCallback.ofThisThread();
  private final Object context = Callbacks.CONTEXT.get();
  private final AtomicInteger waitingThreads = new AtomicInteger();

  /** Set from the call's answer until its delivery begins; two lanes may compete for it. */
  private final AtomicReference<Answer<T>> undelivered = new AtomicReference<>();

  private volatile boolean wasInterrupted;

  /** Whether a caller or a dependent stage has the value, or will get it. */
  private volatile boolean isHandedOut;

  /**
   * @param discard gets a value that the application no longer wants
   */
  CallbackFuture(Lane lane, Lane spareThreads, Future<?> call, Consumer<? super T> discard) {
    this.lane = lane;
    this.spareThreads = spareThreads;
    this.call = call;
    this.discard = discard;
  }

  /** Completes the future on a callback thread. */
  void completeLater(T value, Throwable failure) {
    undelivered.set(new Answer<>(value, failure));
    lane.execute(this::deliver);
    useSpareThreadIfFull();
  }

  /** Gets past a full lane if a thread waits for this future, or if a callback may wait for it. */
  private void useSpareThreadIfFull() {
    if (undelivered.get() == null || !lane.isFull()) {
      return;
    }
    if (waitingThreads.get() > 0) {
      spareThreads.execute(this::deliver);
    } else {
      caller
          .flatMap(RunningCallback::innermostRunning)
          .ifPresent(it -> it.spareLane(spareThreads).execute(this::deliver));
    }
  }

  private void deliver() {
    Answer<T> answer = undelivered.getAndSet(null);
    if (answer != null) {
      caller.ifPresent(RunningCallback.ofThisThread().orElseThrow()::answers);
      Callbacks.CONTEXT.set(context);
      try {
        completeNow(answer.value(), answer.failure());
      } finally {
        Callbacks.CONTEXT.set(null);
      }
    }
  }

  /** Completes the future on this thread. */
  void completeNow(T value, Throwable failure) {
    if (failure != null) {
      super.completeExceptionally(failure);
    } else if (!super.complete(value)) {
      discard.accept(value);
    }
  }

  @Override
  public boolean complete(T value) {
    return cancelCallIf(super.complete(value));
  }

  @Override
  public boolean completeExceptionally(Throwable failure) {
    return cancelCallIf(super.completeExceptionally(failure));
  }

  @Override
  public boolean cancel(boolean mayInterruptIfRunning) {
    return cancelCallIf(super.cancel(mayInterruptIfRunning));
  }

  private boolean cancelCallIf(boolean hasEnded) {
    if (hasEnded) {
      call.cancel(false);
    }
    return hasEnded;
  }

  @Override
  public T join() {
    beginWait();
    try {
      return handOut(super.join());
    } finally {
      waitingThreads.decrementAndGet();
    }
  }

  @Override
  public T get() throws InterruptedException, ExecutionException {
    beginWait();
    try {
      return handOut(super.get());
    } catch (InterruptedException e) {
      wasInterrupted = true;
      throw e;
    } finally {
      waitingThreads.decrementAndGet();
    }
  }

  @Override
  public T get(long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    beginWait();
    try {
      return handOut(super.get(timeout, unit));
    } catch (InterruptedException e) {
      wasInterrupted = true;
      throw e;
    } finally {
      waitingThreads.decrementAndGet();
    }
  }

  @Override
  public T getNow(T absent) {
    return isDone() ? join() : absent;
  }

  @Override
  public <U> CompletableFuture<U> newIncompleteFuture() {
    isHandedOut = true;
    return new CompletableFuture<>();
  }

  private T handOut(T value) {
    isHandedOut = true;
    return value;
  }

  /** Returns whether the future has ended, and has no value that the application still lacks. */
  boolean isTaken() {
    return isCompletedExceptionally() || (isDone() && isHandedOut);
  }

  /**
   * Cancels the call or discards its value, if an interrupt has kept the caller from that value.
   */
  void callerEnded(boolean isByInterrupt) {
    if ((isByInterrupt || wasInterrupted) && !cancel(false) && wasInterrupted && !isTaken()) {
      discard.accept(join());
    }
  }

  private void beginWait() {
    waitingThreads.incrementAndGet();
    useSpareThreadIfFull();
  }
}
