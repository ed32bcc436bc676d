package dev.mesh.task.replay.flow;

import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunWarnings;
import dev.mesh.task.replay.history.StoredFailures;
import dev.mesh.task.replay.host.HandlerWork;
import dev.mesh.task.usercode.Interrupter;
import dev.mesh.task.usercode.ThreadContext;
import dev.mesh.task.usercode.ThreadGuard;
import java.net.SocketException;
import java.nio.channels.ClosedByInterruptException;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The threads that are in a handler's code: the worker's own, and <i>guests</i>. A guest is a
 * thread of the application that does a step, or that a framework runs the handler on. A stop
 * interrupts them all, and the worker's thread leaves last, so that a clean-up waits for the
 * guests, too. {@link StepRunner} has the threads of parallel steps. Thread-safe.
 */
public final class RunThreads {
  /** Clears the threads of all runs in this JVM. */
  public static volatile ThreadGuard guard = ThreadGuard.NONE;

  /** The longest wait for the work of a stopped run. A clean-up does not wait longer either. */
  private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final long POLL_MILLIS = 10;
  private static final long CUT_CALL_POLL_MILLIS = 1_000;

  private final RunEnd end;
  private final RunWarnings warnings;
  private final ThreadContext context;
  private final Set<Interrupter> guests = new HashSet<>();
  private final AtomicBoolean hasLingeredForCall = new AtomicBoolean();
  private Optional<Interrupter> own = Optional.empty();

  public RunThreads(RunEnd end, RunWarnings warnings, ThreadContext context) {
    this.end = end;
    this.warnings = warnings;
    this.context = context;
  }

  public synchronized void enter() {
    own = Optional.of(Interrupter.ofThisThread());
  }

  /** Frees the worker's thread. Clears an interrupt that was meant for this run. */
  public synchronized void leave() {
    own = Optional.empty();
    Thread.interrupted();
  }

  public synchronized Optional<Thread> own() {
    return own.map(Interrupter::thread);
  }

  public synchronized boolean hasGuests() {
    return !guests.isEmpty();
  }

  public synchronized void interrupt(Consumer<Interrupter> interrupter) {
    guests.forEach(interrupter);
    own.ifPresent(interrupter);
  }

  /** Does work on this thread as a part of the run, unless the run was stopped. */
  <T, E extends Throwable> T include(HandlerWork<T, E> work) throws E {
    Interrupter thread = Interrupter.ofThisThread();
    if (!admit(thread)) {
      return work.call();
    }
    try {
      return work.call();
    } finally {
      dismiss(thread);
    }
  }

  /** Works like {@link #include} for the whole handler, which gets the context of its task. */
  public <T, E extends Throwable> T includeHandler(HandlerWork<T, E> handler) throws E {
    if (has(Interrupter.ofThisThread())) {
      return handler.call();
    }
    context.enter();
    try {
      return include(() -> guarded("the handler", handler));
    } finally {
      context.clear();
    }
  }

  private synchronized boolean has(Interrupter thread) {
    return own.equals(Optional.of(thread)) || guests.contains(thread);
  }

  private synchronized boolean admit(Interrupter thread) {
    if (has(thread)) {
      return false;
    }
    end.checkNotStopped();
    return guests.add(thread);
  }

  private synchronized void dismiss(Interrupter thread) {
    guests.remove(thread);
    if (end.isStopped()) {
      Thread.interrupted(); // the thread goes back to its pool
    }
  }

  /** Does work, and then lets the framework clear what that work has left on this thread. */
  public <T, E extends Throwable> T guarded(String who, HandlerWork<T, E> work) throws E {
    ThreadGuard.Scope scope = guard.enter();
    boolean isCallCut = false;
    try {
      return work.call();
    } catch (Throwable failure) {
      isCallCut = isCutByStop(failure);
      throw failure;
    } finally {
      scope.leave().ifPresent(it -> warnings.add(who + " " + it));
      if (isCallCut && hasLingeredForCall.compareAndSet(false, true)) {
        linger(() -> false, CUT_CALL_POLL_MILLIS);
      }
    }
  }

  /**
   * Returns whether the stop has closed a socket. An interrupt does that to a virtual thread, while
   * the server goes on with the call. Nobody learns its end, so the thread stays for as long as a
   * platform thread in that call could keep the clean-up waiting.
   */
  private boolean isCutByStop(Throwable failure) {
    return end.isStopped() && hasClosedSocket(failure);
  }

  /** Returns whether an interrupt of this thread explains a failure as a closed socket. */
  static boolean hasClosedSocket(Throwable failure) {
    return Interrupter.ofThisThread().closesSockets()
        && StoredFailures.withCauses(failure)
            .anyMatch(
                it -> it instanceof SocketException || it instanceof ClosedByInterruptException);
  }

  /** Keeps this thread in a stopped run until some work has ended, in spite of interrupts. */
  public void lingerUntil(BooleanSupplier hasEnded) {
    linger(() -> !end.isStopped() || hasEnded.getAsBoolean(), POLL_MILLIS);
  }

  /** Works like {@link #lingerUntil}, also in a run that goes on. */
  public void stayUntil(BooleanSupplier hasEnded) {
    linger(hasEnded, POLL_MILLIS);
  }

  private void linger(BooleanSupplier hasEnded, long pollMillis) {
    long startNanos = System.nanoTime();
    boolean wasInterrupted = false;
    while (!hasEnded.getAsBoolean() && System.nanoTime() - startNanos < LINGER_NANOS) {
      try {
        Thread.sleep(pollMillis);
      } catch (InterruptedException e) {
        wasInterrupted = true;
      }
    }
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  public boolean isOnHandlerThread() {
    return own().equals(Optional.of(Thread.currentThread()));
  }
}
