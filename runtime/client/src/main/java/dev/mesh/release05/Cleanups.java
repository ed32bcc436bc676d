package dev.mesh.release05;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.replay.calls.KeyState;
import dev.mesh.task.replay.ending.EndingParts;
import dev.mesh.task.replay.ending.Endings;
import dev.mesh.task.replay.flow.StepRunner;
import dev.mesh.task.replay.flow.WaitLoop;
import dev.mesh.task.replay.history.HandlerRules;
import dev.mesh.task.replay.history.RunWarnings;
import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.replay.history.StoredFailures;
import dev.mesh.task.replay.history.UnsentRequests;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.steps.Cancelled;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The endings of a kind that is not exact. Nothing settles, and the handler compensates by itself:
 * after a cancel, it does so in a clean-up.
 */
public sealed class Cleanups implements Endings permits OlderTasks {
  final EndingParts parts;
  private final WaitLoop loop;
  private final RunHost host;
  private final RunWarnings warnings;
  private final HandlerRules rules;

  public Cleanups(
      EndingParts parts, WaitLoop loop, RunHost host, RunWarnings warnings, HandlerRules rules) {
    this.parts = parts;
    this.loop = loop;
    this.host = host;
    this.warnings = warnings;
    this.rules = rules;
  }

  @Override
  public void beforeResult() throws Exception {
    parts.gate().run(parts.flow()::complete);
  }

  @Override
  public void beforeContinuation() throws Exception {
    parts.gate().run(this::reachContinuation);
  }

  /** A cancelled task may not start afresh. */
  private void reachContinuation() throws Exception {
    parts.cancels().replay(CONTINUE);
    parts.flow().awaitStarted();
    parts.border().cross(CONTINUE);
    if (parts.cancels().hasCancel()) {
      throw parts.cancels().cancel();
    }
  }

  /** A clean-up that throws its cancel is done. */
  @Override
  public RunOutput afterFailure(Throwable thrown) {
    if (!parts.cancels().hasCancel()
        || StoredFailures.withCauses(thrown).noneMatch(Cancelled.class::isInstance)) {
      return parts.report().ofFailure(thrown);
    }
    try {
      parts.gate().run(parts.flow()::complete);
      return parts.report().ofThrownCancel();
    } catch (Throwable other) {
      return parts.report().ofFailure(other);
    }
  }

  // ---- failures

  /** Runs the steps that a handler has started inside {@code uncancellable}, if no retry will. */
  @Override
  public void beforeFailure(Throwable failure) {
    if (parts.end().isDecided()
        || parts.steps().all().stream().noneMatch(this::isOwed)
        || !parts.history().isReplayed()
        || !parts.report().failsForGood(failure)) {
      return;
    }
    Thread.interrupted(); // as at the end of a run
    try {
      for (String step : parts.gate().call(this::finishOwedSteps)) {
        warnings.add(
            "step '%s' inside uncancellable has failed, too; fix the cause, and retry this task"
                .formatted(step));
      }
    } catch (Throwable left) {
      if (!parts.end().isDecided() && !parts.end().isStopped()) { // or else the report has that end
        warnings.add("the steps inside uncancellable have not ended: " + host.describe(left));
      }
    }
  }

  private boolean isOwed(StepWork step) {
    return step.isShielded
        && step.isWanted
        && !step.isSeen
        && !parts.history().isSettled(step.name);
  }

  /** Runs the owed steps and no others, and returns the names of those that fail. */
  private List<String> finishOwedSteps() throws InterruptedException {
    StepRunner steps = parts.steps();
    steps.drain();
    steps.all().stream().filter(it -> !isOwed(it)).forEach(steps::giveUp);
    parts.mainFlow().shield();
    for (StepWork step : steps.all()) {
      if (isOwed(step)) {
        loop.await(step);
      }
    }
    return steps.all().stream().filter(this::isOwed).map(StepWork::entry).toList();
  }

  /** Takes a step with 0 retries for one that should not run again. */
  @Override
  public void beforeRetry(Throwable failure) {
    if (rules.policy().filter(it -> it.kind().retries() > 0).isEmpty()) {
      return;
    }
    for (StepWork step : parts.report().stepsBehind(failure).toList()) {
      if (step.retries == 0) {
        warnings.add(
            "step '%s' has 0 retries, but each retry of its task runs it again; to prevent that, give the step finalFailure() or atMostOnce()"
                .formatted(step.name));
      }
    }
  }

  // ---- the state of the key, which leaves only with a result

  @Override
  public List<StepRequest> lastRequestsWithoutMark(Outcome outcome, Bytes output) {
    List<StepRequest> requests = new ArrayList<>();
    if (outcome == Outcome.SUCCESS || outcome == Outcome.CONTINUED) {
      requests.addAll(changeOfState());
    } else if (outcome == Outcome.PERMANENT_FAILURE
        && parts.keyState().changeDespiteCancel().isPresent()) {
      warnings.add(
          "the state that the handler has set inside uncancellable is not stored, because the task has failed; compare the state of its key with its effects, and make the kind exact");
    }
    if (outcome == Outcome.SUCCESS
        && output.isEmpty()
        && parts.cancels().isPending()
        && Behaviour.RESULTS_OF_ALL_CHILDREN.isAt(host.level())) {
      requests.add(counts("")); // a clean-up has returned this result without getting the cancel
    }
    return requests;
  }

  private List<StepRequest> changeOfState() {
    KeyState state = parts.keyState();
    if (!parts.cancels().isSeen() || !rules.allows(Behaviour.STATE_OF_CLEANUP, host)) {
      return state.change().stream().toList();
    }
    Optional<StepRequest> change = state.changeDespiteCancel();
    if (change.isEmpty()) {
      return List.of();
    } else if (state.isSetAfterCancel() || !parts.cancels().hasStartedSince()) {
      return List.of(change.get(), counts(state.isSetAfterCancel() ? "" : "early"));
    }
    warnings.add(
        "the state that the handler has set inside uncancellable is not stored, because its clean-up may have undone that work; set the state again after the cancel, or make the kind exact");
    return List.of();
  }

  private static StepRequest counts(String value) {
    return UnsentRequests.store(EntryKind.STATE_COUNTS.entry(), Bytes.utf8(value));
  }
}
