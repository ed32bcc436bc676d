package dev.mesh.task.replay;

import dev.mesh.protocols.Backoff;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.steps.Step;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;

/** A step of one run. {@link StepRunner} changes its state. */
final class StepWork implements Awaitable {
  enum State {
    /** The step has its result, has failed, or is not wanted now. */
    IDLE,
    QUEUED,
    RUNNING,
    /** The step waits for the timer of its next retry. */
    PAUSED
  }

  /** A failure that the handler has not acted on, so that a retry of the task may undo it. */
  record Failure(Throwable thrown, int position) {}

  final String name;
  final Callable<byte[]> body;
  final int retries;
  final Backoff backoff;
  final Optional<Duration> timeout;
  final boolean hasFinalFailure;
  final boolean isAtMostOnce;

  /** Whether a cancel does not keep the step from running. */
  volatile boolean isShielded;

  /**
   * Whether the task must wait for the step. False after the step has lost against another outcome,
   * until the handler waits for it again.
   */
  boolean isWanted = true;

  /** Whether the step neither starts nor is retried, until the handler waits for it again. */
  boolean isGivenUp;

  /** Whether the handler has got the outcome. */
  boolean isSeen;

  State state = State.IDLE;

  /** The number of retries whose timers were started. */
  int retried;

  /** How many of these came before the latest manual retry, and so no longer count. */
  int forgiven;

  Optional<Failure> failure = Optional.empty();

  /** The number of the step's entries {@link EntryKind#UNSEEN}. */
  int unseen;

  StepWork(String name, Callable<byte[]> body, Step<?> policy) {
    this.name = name;
    this.body = body;
    this.retries = policy.retries();
    this.backoff = new Backoff(policy.firstPause(), policy.longestPause());
    this.timeout = policy.timeout();
    this.hasFinalFailure = policy.hasFinalFailure();
    this.isAtMostOnce = policy.isAtMostOnce();
  }

  @Override
  public String entry() {
    return name;
  }

  /** Returns the entry of the timer before a retry, which is counted from 1. */
  String retryTimer(int retry) {
    return EntryKind.RETRY.entry(name + ":" + retry);
  }

  String unseenEntry(int number) {
    return EntryKind.UNSEEN.entry(name + ":" + number);
  }
}
