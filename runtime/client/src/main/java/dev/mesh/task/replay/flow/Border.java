package dev.mesh.task.replay.flow;

import dev.mesh.task.PermanentFailure;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.StoredFailures;
import dev.mesh.task.replay.host.RunTexts;
import java.util.List;
import java.util.function.Supplier;

/**
 * The border between the replay and new work. It finds changed code, stores what the handler has
 * seen, and delivers a cancel. Used by one thread at a time.
 */
public final class Border {
  private final RunHistory history;
  private final StepRunner steps;
  private final RunEnd end;
  private final StoredFailures failures;
  private final Cancellation cancels;
  private final Waits waits;
  private final Notices notices;
  private final Outcomes outcomes;

  public final UnstoredMarks marks;

  private boolean staysRetryable;

  public Border(
      RunHistory history,
      StepRunner steps,
      RunEnd end,
      StoredFailures failures,
      Cancellation cancels,
      Waits waits,
      Notices notices,
      Outcomes outcomes) {
    this.history = history;
    this.marks = new UnstoredMarks(history);
    this.steps = steps;
    this.end = end;
    this.failures = failures;
    this.cancels = cancels;
    this.waits = waits;
    this.notices = notices;
    this.outcomes = outcomes;
  }

  /** Prepares a call that adds to the history. */
  public void cross(String call) throws InterruptedException {
    cross(call, List.of(), List.of());
  }

  /**
   * Prepares a wait, and returns whether that wait has its outcome by now.
   *
   * @param awaited the outcomes of which the wait needs one
   * @param ofCall all outcomes that the call waits for
   */
  boolean cross(String call, List<Awaitable> awaited, List<Awaitable> ofCall)
      throws InterruptedException {
    notices.readCancel();
    checkReplayed(asksFor(call));
    if (!cancels.isDue()) {
      enter(asksFor(call));
    } else if (cancels.rules().beforeCancel(call, awaited, ofCall)) {
      return true;
    }
    cancels.deliver(call);
    return outcomes.hasAny(awaited);
  }

  /** Describes a call, in words that follow "the handler". */
  public static Supplier<String> asksFor(String call) {
    return () -> "asks for '%s'".formatted(RunTexts.plain(call));
  }

  /** Crosses the border without a look at the cancel. */
  public void enter(Supplier<String> what) throws InterruptedException {
    checkReplayed(what);
    history.begin();
    storeSeen();
    history.waitAhead.forget();
    waits.noteCode();
  }

  /**
   * Stops the run unless it has met the whole history. Stops only the handler if the ending has
   * begun.
   */
  public void checkReplayed(Supplier<String> what) {
    if (outcomes.isEndingAhead()) {
      throw end.fail(new PermanentFailure("the ending of the task has begun"));
    } else if (!history.isReplayed()) {
      throw end.wrongVersion(leftOut(what.get()));
    }
  }

  /**
   * Stores the state of the key, the tags, the failures, the marks of signals, and the timers of
   * lost tries.
   */
  public void storeSeen() throws InterruptedException {
    history.addKeyState();
    history.addTags();
    if (staysRetryable) {
      steps.unseen.store(any -> true);
      return;
    }
    failures.storeSeen(history);
    steps.unseen.store(it -> !it.isSeen);
    marks.store();
    steps.lost.startTimers(it -> it.hasUndo);
  }

  /**
   * From now on, stores failures only as unseen, and no marks, so that a manual retry can take
   * another way.
   */
  public void keepRetryable() {
    staysRetryable = true;
  }

  /** Says that the handler does something although it has not met the whole history. */
  public String leftOut(String what) {
    String difference =
        history
            .firstUnreplayed()
            .map(it -> "has left out '%s' of an earlier run".formatted(RunTexts.plain(it)))
            .orElseGet(() ->
                "takes the signal '%s' at another point than an earlier run did"
                    .formatted(history.movedSignal()));
    return "the handler %s, but %s; let older tasks take their old way (steps.version tells them apart), and retry this task"
        .formatted(what, difference);
  }
}
