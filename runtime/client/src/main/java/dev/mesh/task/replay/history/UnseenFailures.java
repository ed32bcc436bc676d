package dev.mesh.task.replay.history;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.OutcomeUnknown;
import dev.mesh.task.steps.StepStopped;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The failures of steps that the handler has not acted on, see {@link EntryKind#UNSEEN}. Used by
 * one thread at a time.
 */
public final class UnseenFailures {
  private final RunHistory history;
  private final StoredFailures failures;
  private final Supplier<HandlerRules> rules;

  /** The steps whose failure is in no entry. */
  private final List<StepWork> unstored = new ArrayList<>();

  public UnseenFailures(RunHistory history, StoredFailures failures, Supplier<HandlerRules> rules) {
    this.rules = rules;
    this.history = history;
    this.failures = failures;
  }

  /** Meets the entries of a step, and gives the step the failure that still holds. */
  public void replay(StepWork step) {
    while (history.has(step.unseenEntry(step.unseen + 1))) {
      String entry = step.unseenEntry(++step.unseen);
      history.replay(entry);
      step.dropped += history.find(entry).orElseThrow().value().isEmpty() ? 1 : 0;
    }
    step.failure =
        history
            .suppliedFailure(step.name)
            .map(it ->
                new StepWork.Failure(new PermanentFailure(it.value().asUtf8()), it.position()))
            .or(() -> find(step).map(it -> read(step, it)));
  }

  /** Reads a failure. The mark of a start has become one only with the end of its run. */
  private StepWork.Failure read(StepWork step, RunHistory.Entry entry) {
    Throwable failure = failures.read(step.name, entry.value());
    boolean comesLast =
        rules.get().hasCommonOrder() && step.isAtMostOnce && failure instanceof OutcomeUnknown;
    return new StepWork.Failure(failure, comesLast ? history.nextPosition() : entry.position());
  }

  private Optional<RunHistory.Entry> find(StepWork step) {
    String latest = step.unseenEntry(step.unseen);
    return step.unseen == 0
            || history.isSettled(step.name)
            || (history.isBeforeRetry(latest) && !step.isAtMostOnce)
        ? Optional.empty()
        : history.find(latest).filter(it -> !it.value().isEmpty());
  }

  /**
   * Gives each step that may start at most once a failure, which holds unless an outcome follows.
   */
  public void markStarts(List<StepWork> starting) throws InterruptedException {
    for (StepWork step : starting) {
      if (step.isAtMostOnce) {
        store(
            step,
            new OutcomeUnknown(
                "step '%s' may start at most once, and its run has ended before its outcome was stored; find out whether it has had its effect, and %s"
                    .formatted(
                        step.name,
                        rules.get().isExact()
                            ? "supply that outcome"
                            : "if not, run the task again from that step")));
      }
    }
  }

  public void add(StepWork step, Throwable failure) throws InterruptedException {
    fail(step, failure);
    if (step.isAtMostOnce && rules.get().hasCommonOrder()) {
      store(step, step.failure.get().thrown());
    } else {
      unstored.add(step);
    }
  }

  /** Gives a cancelled step its failure, unless that step has an outcome. */
  public void addStop(StepWork step) {
    if (step.failure.isEmpty() && !history.isSettled(step.name)) {
      fail(step, new StepStopped("step '%s' was cancelled by its handler".formatted(step.name)));
      unstored.add(step);
    }
  }

  private void fail(StepWork step, Throwable failure) {
    step.failure =
        Optional.of(new StepWork.Failure(failures.forHandler(failure), history.nextPosition()));
  }

  /** Stores the failures that count as unseen, so that no wait lets their steps run again. */
  public void store(Predicate<StepWork> isUnseen) throws InterruptedException {
    for (StepWork step : unstored) {
      Throwable failure = step.failure.orElseThrow().thrown();
      if (isUnseen.test(step) && !(failure instanceof Cancelled)) {
        store(step, failure);
      }
    }
    unstored.clear();
  }

  private void store(StepWork step, Throwable failure) throws InterruptedException {
    history.store(step.unseenEntry(++step.unseen), failures.toJson(failure), step.tookMillis);
  }

  /**
   * Lets the next attempt run each step again whose failure the handler has not acted on.
   *
   * @param stays says which permanent and final failures hold until a manual retry
   */
  public void drop(List<StepWork> steps, Predicate<Throwable> stays) throws InterruptedException {
    for (StepWork step : steps) {
      if (history.suppliedFailure(step.name).isPresent()) {
        continue;
      }
      Optional<Throwable> open =
          step.failure
              .map(StepWork.Failure::thrown)
              .filter(it -> !history.isSettled(step.name) && !(it instanceof Cancelled));
      Optional<Throwable> kept =
          open.filter(it -> step.isAtMostOnce || (isForGood(step, it) && stays.test(it)));
      if (step.isAtMostOnce) {
        if (kept.isPresent() && unstored.contains(step)) {
          store(step, kept.get());
        }
      } else if (kept.isPresent()) {
        if (find(step).isEmpty()) {
          store(step, kept.get());
        }
      } else if (find(step).isPresent() || (open.isPresent() && step.hasAskedForTry)) {
        history.store(step.unseenEntry(++step.unseen), Bytes.EMPTY);
      }
    }
  }

  private static boolean isForGood(StepWork step, Throwable failure) {
    return step.hasFinalFailure || step.isPermanent(failure);
  }
}
