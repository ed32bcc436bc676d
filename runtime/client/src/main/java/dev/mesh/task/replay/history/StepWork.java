package dev.mesh.task.replay.history;

import dev.mesh.protocols.Backoff;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.WrongVersion;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Predicate;

/** A step of one run. {@code StepRunner} changes its state. */
public final class StepWork extends StartedCall implements Awaitable {
  public enum State {
    /** The step has its result, has failed, or is not wanted now. */
    IDLE,
    QUEUED,
    RUNNING,
    /** The step waits for the timer of its next retry. */
    PAUSED
  }

  /** A failure that the handler has not acted on, so that a retry of the task may undo it. */
  public record Failure(Throwable thrown, int position) {}

  public final Callable<byte[]> body;
  public final int retries;
  public final boolean namesRetries;
  public final Backoff backoff;
  public final Optional<Duration> timeout;
  public final Optional<Duration> heartbeatTimeout;
  public final boolean isAtMostOnce;
  public final boolean isRepeatable;
  public final boolean hasUndo;

  /** How long a try may go on when its run settles. */
  public final Duration grace;

  private final Predicate<Throwable> isNotRetried;

  public boolean hasFinalFailure;

  /** Whether the handler has cancelled the step. */
  public boolean isStopped;

  /** Whether the present try was told to stop, so that its failure does not count. */
  public volatile boolean isInterrupted;

  /** Whether the present try works in its grace. Its failure does not count either. */
  public volatile boolean isInGrace;

  /** The idempotency key from the step's announcement. */
  public volatile Optional<String> announcedKey = Optional.empty();

  /** Whether the step neither starts nor is retried, until the handler waits for it again. */
  public boolean isGivenUp;

  /** The number of the step's timers {@link EntryKind#LOST}. */
  public int lost;

  public State state = State.IDLE;

  /** The number of retries whose timers were started. */
  public int retried;

  /** How many of these came before the latest manual retry, and so no longer count. */
  public int forgiven;

  public Optional<Failure> failure = Optional.empty();

  /** The number of the step's entries {@link EntryKind#UNSEEN}. */
  int unseen;

  /** How many of these are empty. Each stands for a try that has ended with its attempt. */
  int dropped;

  /** Whether the work has asked for its {@link #tryNumber} in this run. */
  public volatile boolean hasAskedForTry;

  /** The length of this run's latest try; 0 if the run stores no lengths. */
  public volatile long tookMillis;

  public StepWork(String name, Callable<byte[]> body, Step<?> policy, HandlerRules rules) {
    super(name);
    this.isNotRetried = it -> rules.isPermanent(it) || policy.doesNotRetry(it);
    this.heartbeatTimeout = policy.heartbeatTimeout();
    this.hasUndo = policy.undo().isPresent();
    this.grace = hasUndo ? rules.policy().orElseThrow().kind().undoGrace() : Duration.ZERO;
    this.body = body;
    this.retries = policy.retries();
    this.namesRetries = policy.namesRetries();
    this.backoff = new Backoff(policy.firstPause(), policy.longestPause());
    this.timeout = policy.timeout();
    this.hasFinalFailure = policy.hasFinalFailure();
    this.isAtMostOnce = policy.isAtMostOnce();
    this.isRepeatable = policy.isRepeatable() && rules.isExact();
  }

  @Override
  public String entry() {
    return name;
  }

  @Override
  public Awaitable outcome() {
    return this;
  }

  /** Returns whether a settling may interrupt the work. */
  public boolean isInterruptible() {
    return !isShielded && !isAtMostOnce;
  }

  public boolean isPermanent(Throwable thrown) {
    return isNotRetried.test(StoredFailures.unwrap(thrown));
  }

  public int retriesLeft() {
    return retries - (retried - forgiven);
  }

  /** Returns whether another try follows one that has failed in this way. */
  public boolean isRetriedAfter(Throwable thrown) {
    Throwable cause = StoredFailures.unwrap(thrown);
    return retriesLeft() > 0
        && !isPermanent(cause)
        && !(cause instanceof WrongVersion || cause instanceof Error);
  }

  /** Returns whether an {@code Error} has ended the step, which uses none of its retries. */
  public boolean hasError() {
    return failure.filter(it -> StoredFailures.unwrap(it.thrown()) instanceof Error).isPresent();
  }

  public int tryNumber() {
    return 1 + retried + dropped;
  }

  /** Returns the entry of the timer before a retry, which is counted from 1. */
  public String retryTimer(int retry) {
    return EntryKind.RETRY.entry(name + ":" + retry);
  }

  public String lostTimer(int number) {
    return EntryKind.LOST.entry(name + ":" + number);
  }

  String unseenEntry(int number) {
    return EntryKind.UNSEEN.entry(name + ":" + number);
  }
}
