package dev.mesh.task.replay.flow;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.HandlerRules;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunHistory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/**
 * The order of things inside one wait. Used by one thread at a time.
 *
 * <ol>
 *   <li>The {@link Listeners} get what earlier runs have heard at this wait.
 *   <li>The wait meets its stored cancel, and the wait ahead.
 *   <li>The listeners get the new signals that have come before the wait's outcome.
 *   <li>The earliest outcome ends the wait, unless it is a signal that does not fit.
 *   <li>The run crosses the border, {@link Waits} lets it go on, and the third step follows.
 * </ol>
 */
public record WaitLoop(
    RunHistory history,
    Listeners listeners,
    Outcomes outcomes,
    Cancellation cancels,
    Border border,
    Waits waits,
    Notices notices,
    RunEnd end,
    Supplier<HandlerRules> rules) {
  /** Stands for no element of a list. */
  static final int NONE = -1;

  OpenWait open(String call, OpenWait.Sort sort, List<Awaitable> awaited) {
    listeners.checkNoneListensTo(awaited);
    boolean hasPlace =
        sort != OpenWait.Sort.GET
            || !(CallNames.isDrawn(call) || awaited.stream().allMatch(cancels::hasGot));
    return new OpenWait(call, sort, awaited, hasPlace, () -> false);
  }

  public void await(Awaitable awaited) throws InterruptedException {
    awaitAny(
        open(awaited.call(), OpenWait.Sort.GET, List.of(awaited)), List.of(awaited), List.of());
  }

  /** Waits for a condition that does not hold yet. Returns false if the timer comes first. */
  public boolean until(String call, Optional<Awaitable> timer, BooleanSupplier condition)
      throws InterruptedException {
    cancels.checkMayStart();
    List<Awaitable> awaited = timer.stream().toList();
    return awaitAny(
            new OpenWait(call, OpenWait.Sort.UNTIL, awaited, true, condition), awaited, List.of())
        == NONE;
  }

  /**
   * Waits for each element whose index counts. Several signals of one name stand for as many next
   * ones.
   */
  void awaitAll(String call, List<Awaitable> all, IntPredicate counts) throws InterruptedException {
    OpenWait wait = open(call, OpenWait.Sort.GET, all);
    List<Awaitable.Signal> signals =
        all.stream()
            .filter(Awaitable.Signal.class::isInstance)
            .map(Awaitable.Signal.class::cast)
            .filter(it -> !it.isTaken())
            .distinct()
            .toList();
    Map<String, Integer> uses = new HashMap<>();
    for (Awaitable.Signal signal : signals) {
      signal.ahead = uses.merge(signal.name(), 1, Integer::sum) - 1;
      history.askFor(signal.entry());
    }
    try {
      // The last one most likely ends last, so waiting for it first wakes the handler least often.
      for (int i = all.size() - 1; i >= 0; i--) {
        if (counts.test(i)) {
          awaitAny(wait, List.of(all.get(i)), signals);
        }
      }
    } finally {
      signals.forEach(it -> it.ahead = 0);
    }
  }

  /**
   * Returns the index of the outcome that came first; {@link #NONE} if the wait's condition holds.
   *
   * @param readAtOnce the signals whose values are checked as soon as they are there
   */
  int awaitAny(OpenWait wait, List<Awaitable> awaited, List<Awaitable.Signal> readAtOnce)
      throws InterruptedException {
    end.goOn();
    if (replayHeard(wait)) {
      return NONE;
    }
    cancels.replay(wait.call());
    history.replayWait(awaited);
    boolean mustCross = wait.sort() == OpenWait.Sort.FIRST;
    for (int round = 0; ; end.checkGoesOn()) {
      if (!readAtOnce.isEmpty() && readAtOnce.stream().anyMatch(this::setAsideIfUnfit)) {
        continue;
      }
      if (hearNew(wait, awaited)) {
        if (endsAfterListener(wait)) {
          return NONE;
        }
        mustCross = wait.sort() == OpenWait.Sort.FIRST;
        round = 0;
        continue;
      }
      int first = earliest(awaited);
      if (first == NONE || mustCross) {
        mustCross = false;
        if (!border.cross(wait.call(), awaited, wait.outcomes())) {
          advance(wait, awaited, round++);
        }
      } else if (!setAsideIfUnfit(awaited.get(first))) {
        history.reach(positionOf(awaited.get(first)));
        return first;
      }
    }
  }

  /**
   * Returns the index of a stored winner, or of the earliest outcome if the mesh has chosen a
   * signal that does not fit.
   */
  int winnerAmong(List<Awaitable> awaited, String stored) {
    int first =
        history.signals.isAside(stored)
            ? earliest(awaited)
            : awaited.stream().map(Awaitable::entry).toList().indexOf(stored);
    while (first != NONE && setAsideIfUnfit(awaited.get(first))) {
      first = earliest(awaited);
    }
    return first;
  }

  /**
   * Calls the listeners as earlier runs have at this wait, and returns whether its condition then
   * holds.
   */
  boolean replayHeard(OpenWait wait) {
    while (listeners.replayOne(wait)) {
      if (endsAfterListener(wait)) {
        return true;
      }
    }
    return false;
  }

  private boolean hearNew(OpenWait wait, List<Awaitable> awaited) throws InterruptedException {
    if (!listeners.mayRunAt(wait) || !history.isReplayed() || history.has(EntryKind.UNWIND)) {
      return false;
    }
    notices.readCancel(); // with the signals that have come before that cancel
    int first = earliest(awaited);
    if (first == NONE) {
      return listeners.hearOne(wait, Integer.MAX_VALUE);
    }
    return (wait.sort() == OpenWait.Sort.FIRST || !history.hasWaitAhead())
        && listeners.hearOne(wait, positionOf(awaited.get(first)));
  }

  /**
   * Returns whether the condition holds, and otherwise throws a cancel that the listener has got.
   */
  private boolean endsAfterListener(OpenWait wait) {
    if (wait.condition().getAsBoolean()) {
      return true;
    } else if (wait.sort() == OpenWait.Sort.FIRST || wait.outcomes().isEmpty()) {
      cancels.checkMayStart();
    }
    wait.outcomes().forEach(cancels::checkMayAwait);
    return false;
  }

  private void advance(OpenWait wait, List<Awaitable> awaited, int round)
      throws InterruptedException {
    List<Awaitable> listened = listeners.mayRunAt(wait) ? listeners.signals() : List.of();
    if (awaited.isEmpty() && listened.isEmpty()) {
      throw end.refuseAndLeave(
          "the handler waits at '%s' for a condition that nothing can change; open a listener first, or give until() a time-out"
              .formatted(wait.call()));
    }
    waits.advance(wait, awaited, listened, round);
  }

  private boolean setAsideIfUnfit(Awaitable awaited) {
    boolean isAside =
        awaited instanceof Awaitable.Signal
            && rules.get().isExact()
            && outcomes.positionOf(awaited).isPresent()
            && border.marks.setAsideIfUnfit(awaited);
    if (isAside) {
      waits.forgetNote();
    }
    return isAside;
  }

  private int earliest(List<Awaitable> awaited) {
    int first = NONE;
    int earliest = Integer.MAX_VALUE;
    for (int i = 0; i < awaited.size(); i++) {
      int position = positionOf(awaited.get(i));
      first = position < earliest ? i : first;
      earliest = Math.min(position, earliest);
    }
    return first;
  }

  private int positionOf(Awaitable awaited) {
    return outcomes.positionOf(awaited).orElse(Integer.MAX_VALUE);
  }
}
