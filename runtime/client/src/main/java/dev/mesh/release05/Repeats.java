package dev.mesh.release05;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.replay.flow.CallNames;
import dev.mesh.task.replay.flow.CallObserver;
import dev.mesh.task.replay.flow.StepRunner;
import dev.mesh.task.replay.history.HandlerRules;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.RunWarnings;
import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.replay.history.StoredFailures;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.Step;
import dev.mesh.task.usercode.Reactor;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Deals with retries of the application's own inside one run. They make each call again, which then
 * counts as the next use of its name, and so has its effect twice. The mesh's own retry replays
 * these calls instead, so the attempt ends where such a repeat is certain. Used by one thread at a
 * time.
 */
public final class Repeats implements CallObserver {
  /** The name, the code and the arguments of a step. */
  private record Call(String name, Class<?> code, String fingerprint) {}

  /**
   * The latest step of a call.
   *
   * @param waits the number of the run's waits before that step
   */
  private record Use(StepWork step, int waits) {}

  private final RunHistory history;
  private final StepRunner steps;
  private final StoredFailures failures;
  private final CallNames names;
  private final Namesakes namesakes;
  private final RunHost host;
  private final Supplier<HandlerRules> rules;
  private final RunEnd end;
  private final RunWarnings warnings;
  private final Map<Call, Use> uses = new HashMap<>();

  private volatile boolean hasRetryOperator;

  public Repeats(
      RunHistory history,
      StepRunner steps,
      StoredFailures failures,
      CallNames names,
      Namesakes namesakes,
      RunHost host,
      Supplier<HandlerRules> rules,
      RunEnd end,
      RunWarnings warnings) {
    this.history = history;
    this.steps = steps;
    this.failures = failures;
    this.names = names;
    this.namesakes = namesakes;
    this.host = host;
    this.rules = rules;
    this.end = end;
    this.warnings = warnings;
  }

  /**
   * Ends the attempt if a second entry into the handler would repeat more than the calls that have
   * failed. A history in which an earlier run has gone on from that failure replays as it is.
   */
  @Override
  public void beforeReentry(Throwable failure, boolean hasTakenSignal) {
    if (rules.get().followsRelease04(host) && !hasFinalStep()) {
      return;
    }
    List<String> sources = failures.sourcesOf(failure);
    Stream<String> ownSteps =
        steps.all().stream().map(StepWork::entry).filter(it -> !CallNames.isDrawn(it));
    boolean wouldRepeat =
        hasTakenSignal
            || StoredFailures.withCauses(failure).anyMatch(Cancelled.class::isInstance)
            || hasFinalStep()
            || Stream.concat(ownSteps, names.children().stream())
                .anyMatch(it -> !sources.contains(it) && !history.has(EntryKind.FAILED.entry(it)));
    if (wouldRepeat && !(failures.comesAgain(failure) && !history.isReplayed())) {
      warnings.add(
          "advice has called the handler again, which would repeat its steps, so the attempt has ended instead; remove the retry advice, and give the kind retries");
      throw end.fail(failure);
    } else if (!steps.all().isEmpty() || !names.children().isEmpty()) {
      warnings.add(
          "advice has called the handler again, and its calls count as new ones; remove the retry advice, and give the kind retries");
    }
  }

  /** Returns whether the run has a step that must not be tried again. */
  private boolean hasFinalStep() {
    return steps.all().stream().anyMatch(it -> it.hasFinalFailure);
  }

  @Override
  public void beforeSubscription(Object work) throws Exception {
    if (Reactor.operatorsOf(work)
        .map(it -> it.getClass().getName())
        .anyMatch(
            it -> it.startsWith(Reactor.MONO + "Retry") || it.startsWith(Reactor.FLUX + "Retry"))) {
      hasRetryOperator = true;
    }
  }

  /** Returns the call of a step that an operator or a loop must not repeat unnoticed. */
  private Optional<Call> callOf(Step<?> step) {
    return hasRetryOperator || step.isAtMostOnce()
        ? Optional.of(
            new Call(step.name(), step.code().getClass(), Fingerprint.ofCaptures(step.code())))
        : Optional.empty();
  }

  /** Judges a step before it gets its name. A loop with equal arguments looks like a retry. */
  @Override
  public void beforeStep(Step<?> step) {
    Optional<Use> earlier = callOf(step).map(uses::get).filter(it -> it.step().isSeen);
    if (earlier.isEmpty()) {
      return;
    }
    StepWork first = earlier.get().step();
    boolean isDone = history.has(first.name);
    if (hasRetryOperator && (isDone || first.hasFinalFailure)) {
      String why =
          "the handler calls step '%s' again with the same arguments, under a retry operator; remove that operator, and give the kind retries, or give each call a name of its own"
              .formatted(step.name());
      warnings.add(why);
      if (first.hasFinalFailure || rules.get().isStrict()) {
        throw end.fail(
            first.failure.map(StepWork.Failure::thrown).orElse(new IllegalStateException(why)));
      }
    } else if (step.isAtMostOnce() && earlier.get().waits() == namesakes.waits()) {
      warnings.add(
          "step '%s' may start at most once, but the handler calls it again with the same arguments, and each call starts; remove the retry around it, or give each call a name of its own"
              .formatted(step.name()));
    }
  }

  @Override
  public void onStepAdded(Step<?> given, StepWork step) {
    callOf(given).ifPresent(it -> uses.put(it, new Use(step, namesakes.waits())));
  }
}
