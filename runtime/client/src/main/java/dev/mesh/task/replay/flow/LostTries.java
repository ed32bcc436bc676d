package dev.mesh.task.replay.flow;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.replay.host.RunHost;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The tries of an exact run's steps that may still work, although nobody will get their outcome.
 * Each has 30 s before its step is undone: in this run if it works here, and otherwise as a timer.
 */
public final class LostTries {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private record TimedOut(StepWork step, CountDownLatch ended, long atNanos) {
    boolean endsWithin(Duration span) throws InterruptedException {
      return ended.getCount() == 0
          || ended.await(atNanos + span.toNanos() - System.nanoTime(), TimeUnit.NANOSECONDS);
    }
  }

  private final RunHistory history;
  private final RunHost host;

  // The threads of steps add to these two.
  private final Queue<TimedOut> timedOut = new ConcurrentLinkedQueue<>();
  private final Queue<StepWork> withoutTimer = new ConcurrentLinkedQueue<>();

  /** The steps with a try that has worked here for too long. */
  private final Set<StepWork> overdue = ConcurrentHashMap.newKeySet();

  LostTries(RunHistory history, RunHost host) {
    this.host = host;
    this.history = history;
  }

  /** Meets the timers of a step, and finds a try that an earlier run has left. */
  void replay(StepWork step) {
    while (history.has(EntryKind.START.entry(step.lostTimer(step.lost + 1)))) {
      history.replay(step.lostTimer(++step.lost));
    }
    if (history.wasLeftWorking(step.name) && !CallNames.isDrawn(step.name)) {
      add(step);
    }
  }

  /** Notes a try that may go on in another process. */
  void add(StepWork step) {
    withoutTimer.add(step);
  }

  /** Notes an interrupted try whose returned work has had its time, and goes on. */
  public void addOverdue(StepWork step) {
    overdue.add(step);
  }

  void addTimedOut(StepWork step, CountDownLatch ended) {
    timedOut.removeIf(it -> it.ended().getCount() == 0);
    timedOut.add(new TimedOut(step, ended, System.nanoTime()));
  }

  /**
   * The failure of one try says nothing about another, but the word of the handler or of an
   * operator does.
   */
  private boolean isKnown(StepWork step) {
    return step.isStanding
        || history.has(step.name)
        || history.has(EntryKind.SUPPLIED.entry(step.name));
  }

  boolean needsTimer(Predicate<StepWork> counts) {
    withoutTimer.removeIf(this::isKnown);
    return !withoutTimer.isEmpty() && withoutTimer.stream().anyMatch(counts);
  }

  void startTimers(Predicate<StepWork> counts) throws InterruptedException {
    if (needsTimer(counts)) {
      for (StepWork step : withoutTimer.stream().filter(counts).distinct().toList()) {
        withoutTimer.removeIf(step::equals);
        history.startTimer(step.lostTimer(++step.lost), PATIENCE.toMillis(), "");
      }
    }
  }

  /**
   * Starts the timers for the timed-out tries that outlive this run, if their steps have an undo.
   */
  public void leave() throws InterruptedException {
    if (!timedOut.isEmpty()) {
      for (TimedOut it : timedOut) {
        if (!it.endsWithin(it.step().hasUndo ? host.graceOfTry() : Duration.ZERO)) {
          add(it.step());
        }
      }
      timedOut.clear();
      startTimers(it -> it.hasUndo);
    }
  }

  /** Returns the timers that are not over, unless the step's outcome is known. */
  Stream<String> openTimers(StepWork step) {
    return IntStream.rangeClosed(1, isKnown(step) ? 0 : step.lost)
        .mapToObj(step::lostTimer)
        .filter(it -> !history.has(it));
  }

  /** Waits for the timed-out tries that still work in this run. */
  void awaitTimedOut(Predicate<StepWork> counts) throws InterruptedException {
    for (TimedOut it : List.copyOf(timedOut)) {
      if (counts.test(it.step()) && !it.step().isStanding) {
        if (!it.endsWithin(PATIENCE)) {
          overdue.add(it.step());
        }
        timedOut.remove(it);
      }
    }
  }

  /** Returns the warning for a step without a known outcome whose lost try has had its time. */
  Optional<String> warningFor(StepWork step) {
    return (step.lost > 0 || overdue.contains(step)) && !isKnown(step)
        ? Optional.of(
            "a try of step '%s' has not told its outcome within %d s, and may still have its effect; let the other system refuse the keys that were undone"
                .formatted(step.name, PATIENCE.toSeconds()))
        : Optional.empty();
  }
}
