package dev.mesh.task.replay.flow;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.RunWarnings;
import dev.mesh.task.replay.history.StartedCall;
import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.OutcomeUnknown;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Learns the true outcome of all that an exact run has started, before a cancel is thrown, before
 * undos, and before the end. A settling that is over stores nothing, so a replay passes through it.
 * Used by one thread at a time.
 */
public final class Settling {
  private final Scopes scopes;
  private final RunHistory history;
  private final StepRunner steps;
  private final StartedCalls started;
  private final Waits waits;
  private final RunEnd end;
  private final RunWarnings warnings;

  public Settling(
      RunHistory history,
      StepRunner steps,
      StartedCalls started,
      Waits waits,
      RunEnd end,
      RunWarnings warnings,
      Scopes scopes) {
    this.scopes = scopes;
    this.history = history;
    this.steps = steps;
    this.started = started;
    this.waits = waits;
    this.end = end;
    this.warnings = warnings;
  }

  /**
   * Stops the steps outside {@code uncancellable}, and returns when nothing works any more. Like
   * any wait, this may end the run.
   *
   * @param hasLosses says of which steps the lost tries count
   * @param border stores what the handler has seen
   */
  public void settle(Predicate<StepWork> hasLosses, StepRunner.Interlude border)
      throws InterruptedException {
    Predicate<StepWork> isLossAwaited = hasLosses.and(this::counts);
    for (int round = 0; ; round++) {
      haltSteps();
      if (steps.all().stream().noneMatch(it -> it.state == StepWork.State.RUNNING && counts(it))) {
        steps.lost.awaitTimedOut(isLossAwaited);
      }
      if (steps.lost.needsTimer(isLossAwaited)) {
        border.run();
        steps.lost.startTimers(isLossAwaited);
      }
      boolean startsStep = steps.hasDue(it -> it.isShielded);
      List<Awaitable> open = openParts(isLossAwaited);
      if (open.isEmpty()) {
        break;
      } else if (startsStep || !steps.isWorking()) {
        border.run();
      }
      waits.advanceSettling(open, eventsOf(open), round);
      end.checkGoesOn();
    }
    history.waitAhead.passSettling(started.all());
    for (StepWork step : steps.all()) {
      if (isLossAwaited.test(step)) {
        steps.lost.warningFor(step).ifPresent(warnings::add);
      }
    }
  }

  /**
   * A paused main flow may have to signal its shielded calls, so a listener leaves them to the
   * ending.
   */
  private boolean counts(StartedCall call) {
    return !(call.isShielded && scopes.isBesideShield());
  }

  public void haltSteps() {
    for (StepWork step : steps.all()) {
      if (!step.isShielded) {
        steps.halt(step);
      }
    }
  }

  private List<Awaitable> openParts(Predicate<StepWork> isLossAwaited) {
    List<Awaitable> open = new ArrayList<>();
    for (StartedCall call : started.all()) {
      if (call instanceof StepWork step) {
        if (step.state != StepWork.State.IDLE && counts(step)) {
          open.add(step);
        }
        if (isLossAwaited.test(step)) {
          steps.lost.openTimers(step).map(Awaitable.Event::new).forEach(open::add);
        }
      } else if (started.isOpenChild(call) && counts(call)) {
        open.add(call.outcome());
      }
    }
    return open;
  }

  /** Names only the last of many children, because each wake-up costs a replay. */
  private static List<String> eventsOf(List<Awaitable> open) {
    List<String> events = open.stream().flatMap(Settling::eventOf).toList();
    List<String> children = events.stream().filter(it -> EntryKind.of(it).isChild()).toList();
    return children.size() < StartedCalls.MANY
        ? events
        : events.stream()
            .filter(
                it -> !EntryKind.of(it).isChild() || it.equals(children.get(children.size() - 1)))
            .toList();
  }

  private static Stream<String> eventOf(Awaitable open) {
    if (open instanceof StepWork step) {
      return step.state == StepWork.State.PAUSED
          ? Stream.of(step.retryTimer(step.retried))
          : Stream.empty();
    }
    return Stream.of(open.entry());
  }

  /**
   * Leaves the task stuck if an outcome is unknown that the handler has not got, and is not about
   * to get.
   */
  public void checkKnown(List<Awaitable> awaited) {
    for (StartedCall call : started.all()) {
      if (!call.isSeen
          && counts(call)
          && started.isUnknown(call.outcome())
          && !awaited.contains(call.outcome())) {
        throw end.fail(
            new Stuck(
                new OutcomeUnknown(
                    "the outcome of '%s' is unknown; find out whether it has had its effect, and supply that outcome"
                        .formatted(call.name))));
      }
    }
  }

  /** Makes all calls so far losers, and lets none of their steps work again. */
  public void close() {
    for (StartedCall call : started.all()) {
      call.lose();
      if (call instanceof StepWork step && !history.isSettled(step.name)) {
        steps.giveUp(step);
        step.failure =
            Optional.of(
                new StepWork.Failure(
                    new Cancelled(
                        "step '%s' was stopped, because its handler unwinds".formatted(step.name)),
                    0));
      }
    }
  }
}
