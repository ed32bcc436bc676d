package dev.mesh.task.replay.history;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.replay.host.RunTexts;
import dev.mesh.task.steps.WrongVersion;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The end of a run that was decided inside a call of its handler. Whatever the handler catches, all
 * its later calls fail, and this end counts. Thread-safe.
 */
public final class RunEnd {
  /** A handler that catches so many cancels in one run does so in a loop without end. */
  private static final int MAX_CANCELS = 100_000;

  /** A handler that catches the end of its run so often does so in a loop without end. */
  private static final int MAX_LEFT = 1_000;

  /** Takes the handler's thread out of the handler. */
  private static final class Left extends Error {
    private static final long serialVersionUID = 1L;

    Left(String message) {
      super(message, null, false, false);
    }
  }

  /**
   * The decided end.
   *
   * @param thread the thread whose call has decided it; empty if the worker has
   */
  public record Decision(Outcome outcome, Bytes output, Optional<Thread> thread) {}

  private volatile Optional<Decision> decision = Optional.empty();
  private volatile boolean isStopped;
  private final AtomicInteger cancels = new AtomicInteger();
  private final AtomicInteger timesLeft = new AtomicInteger();

  /** The failure that counts as the handler's own, whatever the handler returns or throws. */
  private final AtomicReference<Throwable> failure = new AtomicReference<>();

  /** The exception of the refusal that is the decision, which has the stack of its call. */
  private volatile Optional<Throwable> refusal = Optional.empty();

  /** The wrong version that the latest call has thrown. */
  private volatile Optional<WrongVersion> unhandled = Optional.empty();

  public Optional<Decision> decision() {
    return decision;
  }

  public boolean isDecided() {
    return decision.isPresent() || failure.get() != null;
  }

  public Optional<Throwable> refusal() {
    return refusal;
  }

  /** Ends the attempt as if the handler had thrown this failure, and returns what to throw. */
  public Error fail(Throwable thrown) {
    failure.compareAndSet(null, thrown);
    return left();
  }

  /** Throws the failure of {@link #fail} once, so that the report can make calls again. */
  public void throwFailure() throws Throwable {
    Throwable thrown = failure.getAndSet(null);
    if (thrown != null) {
      throw thrown;
    }
  }

  /** Works like {@link #throwFailure}, and returns that failure. */
  public Optional<Throwable> takeFailure() {
    return Optional.ofNullable(failure.getAndSet(null));
  }

  /** Notes that the result of the run is no longer wanted. */
  public void stop() {
    isStopped = true;
  }

  public boolean isStopped() {
    return isStopped;
  }

  /** Ends the run without an error of the handler, and returns what to throw. */
  public Error leave(Outcome outcome, Bytes output) {
    return leave(new Decision(outcome, output, Optional.of(Thread.currentThread())));
  }

  /**
   * Ends the attempt because a call of the worker has failed, on any thread. The handler must not
   * compensate for that.
   */
  public Error workerFailed(String what, Throwable why) {
    Outcome outcome = why instanceof CancellationException ? Outcome.STEP : Outcome.FAILURE;
    String error =
        "the worker could not %s: %s"
            .formatted(what, Objects.requireNonNullElse(why.getMessage(), why));
    return leave(new Decision(outcome, Bytes.utf8(RunTexts.shortenError(error)), Optional.empty()));
  }

  private synchronized Error leave(Decision next) {
    if (decision.isEmpty()) {
      decision = Optional.of(next);
    }
    return left();
  }

  /** Lets the library make calls again, on its way to another end. */
  public synchronized void withdrawDecision() {
    decision = Optional.empty();
  }

  public Error wrongVersion(String why) {
    return leave(Outcome.WRONG_VERSION, Bytes.utf8(RunTexts.shortenError(why)));
  }

  /** Fails the task for good, in a way that the handler does not catch. Returns what to throw. */
  public Error abort(String why) {
    return leave(Outcome.PERMANENT_FAILURE, Bytes.utf8(why));
  }

  /** Returns a wrong version that the handler may skip, but must not compensate for. */
  public WrongVersion unhandled(WrongVersion wrong) {
    unhandled = Optional.of(wrong);
    return wrong;
  }

  public Optional<WrongVersion> unhandled() {
    return unhandled;
  }

  /** Notes that the handler goes on to another outcome. */
  public void goOn() {
    unhandled = Optional.empty();
  }

  /** Fails the task for good because the handler does what cannot work. Returns what to throw. */
  public synchronized PermanentFailure refuse(String why) {
    PermanentFailure thrown = new PermanentFailure(why);
    if (decision.filter(it -> it.outcome() == Outcome.PERMANENT_FAILURE).isEmpty()) {
      decision =
          Optional.of(
              new Decision(
                  Outcome.PERMANENT_FAILURE, Bytes.utf8(why), Optional.of(Thread.currentThread())));
      refusal = Optional.of(thrown);
    }
    return thrown;
  }

  /** Works like {@link #refuse}, in a way that the handler does not catch. */
  public Error refuseAndLeave(String why) {
    var _ = refuse(why);
    return left();
  }

  /** Reactor's {@code retry()} repeats after any other error than a {@link LinkageError}. */
  private Error left() {
    String message = "this run of the handler has ended; do not catch this error";
    return timesLeft.incrementAndGet() > MAX_LEFT ? new LinkageError(message) : new Left(message);
  }

  /** Notes that a call throws a cancel again, and ends a run that never lets it pass. */
  public void countCancel() {
    if (cancels.incrementAndGet() > MAX_CANCELS) {
      throw abort(
          "the handler has caught its cancel %d times, and goes on; let Cancelled leave the loop"
              .formatted(MAX_CANCELS));
    }
  }

  /** Throws if the run has ended. */
  public void checkGoesOn() {
    checkNotStopped();
    if (isDecided()) {
      throw left();
    }
  }

  public void checkNotStopped() {
    if (isStopped) {
      countCancel();
      throw new CancellationException("the result of the task is no longer wanted");
    }
  }
}
