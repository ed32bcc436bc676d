package dev.mesh.task.replay.flow;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.StoredFailures;
import dev.mesh.task.replay.host.RunHost;
import java.lang.reflect.UndeclaredThrowableException;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Lets the calls of a handler through one after the other, and none once the run has ended. The
 * parts of a run that are not thread-safe are used only behind this gate.
 */
public final class CallGate {
  public static final String OVERLAP =
      "the handler uses its steps on two threads at once, or inside a step; use one step after the"
          + " other, or let start() run them in parallel";

  /** A call without a result. */
  public interface Action {
    void run() throws Exception;
  }

  private final RunEnd end;
  private final RunHistory history;
  private final StepRunner steps;
  private final StoredFailures failures;
  private final RunHost host;

  /** The thread that is inside a call now. */
  private final AtomicReference<Thread> caller = new AtomicReference<>();

  private volatile boolean mayLeaveOpenSteps;
  private volatile boolean isClosed;
  private volatile boolean hasTurnedAway;

  public CallGate(
      RunEnd end, RunHistory history, StepRunner steps, StoredFailures failures, RunHost host) {
    this.host = host;
    this.end = end;
    this.history = history;
    this.steps = steps;
    this.failures = failures;
  }

  /** Lets the handler leave out the steps that an earlier run was in. */
  public void allowOtherWay() {
    mayLeaveOpenSteps = true;
  }

  /** Returns whether the handler may take another way in its next attempt. */
  public boolean allowsOtherWay() {
    return mayLeaveOpenSteps;
  }

  /** Runs a call of the handler. */
  public <T> T call(Callable<T> body) throws Exception {
    Thread thread = Thread.currentThread();
    boolean isAfterOtherThread =
        end.decision()
            .flatMap(RunEnd.Decision::thread)
            .filter(it -> !it.equals(thread))
            .isPresent();
    if (isAfterOtherThread || steps.isOnStepThread() || !caller.compareAndSet(null, thread)) {
      if (isClosed) {
        host.warn(
            "a thread has made a call after its handler had ended, and that call is lost; let the handler wait for its threads");
      }
      throw end.refuse(OVERLAP);
    }
    try {
      if (end.isDecided()) {
        hasTurnedAway = true;
      }
      end.checkGoesOn();
      history.load();
      if (mayLeaveOpenSteps) {
        history.forgetOpenSteps();
      }
      return body.call();
    } catch (InterruptedException | CancellationException e) {
      end.checkGoesOn();
      if (!failures.isOfStep(e)) {
        // The ledger may or may not have the latest requests, so the run cannot go on.
        throw end.leave(
            e instanceof InterruptedException ? Outcome.FAILURE : Outcome.STEP,
            Bytes.utf8("the handler was interrupted"));
      }
      throw e;
    } finally {
      caller.set(null);
    }
  }

  /** Works like {@link #call} for a call without a result. */
  public void run(Action body) throws Exception {
    call(() -> {
      body.run();
      return body;
    });
  }

  /** Runs a call that gives the handler no failure of a step. */
  public <T> T quietCall(Callable<T> body) {
    try {
      return call(body);
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new UndeclaredThrowableException(e);
    }
  }

  /** Works like {@link #quietCall} for a call without a result. */
  public void quietRun(Action body) {
    quietCall(() -> {
      body.run();
      return body;
    });
  }

  /** Lets handler code run inside a call, and make calls of its own. */
  public void lend() {
    caller.set(null);
  }

  /** Goes on with the call that has lent the gate, unless the run has ended. */
  public void reclaim() {
    end.checkGoesOn();
    if (!caller.compareAndSet(null, Thread.currentThread())) {
      throw end.refuseAndLeave(OVERLAP);
    }
  }

  /** Keeps the gate for this thread, and returns false if a call is under way. */
  public boolean close() {
    isClosed = true;
    return caller.compareAndSet(null, Thread.currentThread());
  }

  /** Returns whether the handler has made a call after its end was decided. */
  boolean hasTurnedAway() {
    return hasTurnedAway;
  }

  public boolean isClosed() {
    return isClosed;
  }

  /** Returns whether the handler's own code runs now, outside all calls and steps. */
  public boolean isBetweenCalls() {
    return caller.get() == null && !steps.isOnStepThread();
  }
}
