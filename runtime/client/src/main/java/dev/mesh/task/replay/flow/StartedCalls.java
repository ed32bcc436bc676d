package dev.mesh.task.replay.flow;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.StartedCall;
import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.steps.OutcomeUnknown;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The steps and owned children of a run of an exact kind, in the order of their calls. Used by one
 * thread at a time.
 */
public final class StartedCalls {
  /** From this number of calls on, an ending avoids a replay for each of them. */
  public static final int MANY = 32;

  private final RunHistory history;
  private final List<StartedCall> all = new ArrayList<>();
  private final Map<String, StartedCall> byName = new HashMap<>();

  public StartedCalls(RunHistory history) {
    this.history = history;
  }

  void add(StartedCall call) {
    all.add(call);
    byName.put(call.name, call);
  }

  public List<StartedCall> all() {
    return all;
  }

  Optional<StartedCall> find(Awaitable outcome) {
    return Optional.ofNullable(byName.get(outcome.entry()));
  }

  public void markLoser(Awaitable outcome) {
    find(outcome).ifPresent(StartedCall::lose);
  }

  void markWinner(Awaitable child) {
    find(child)
        .ifPresent(
            it -> it.hasWonLater = !it.isWanted && !history.has(EntryKind.STOP.entry(it.name)));
  }

  /**
   * Returns whether an ending must get the outcome. Release 0.6 has gone on without that of a later
   * winner, so a replay gets only its stored failure.
   */
  boolean isToGet(StartedCall call) {
    return !call.isSeen
        && (call.isWanted
            || (call.hasWonLater
                && (history.isReplayed() || history.has(EntryKind.FAILED.entry(call.name)))));
  }

  /** Returns whether the call is a child whose end the run does not know. */
  public boolean isOpenChild(StartedCall call) {
    return call instanceof StartedCall.Child
        && !isDecided(call.name)
        && history
            .find(EntryKind.ENDED.entry(call.name))
            .filter(it -> !it.value().isEmpty())
            .isEmpty();
  }

  /** Returns whether a child has completed, even if the mesh could not keep its result. */
  public boolean hasCompleted(StartedCall child) {
    return history.has(child.name) || history.has(EntryKind.UNKEPT.entry(child.name));
  }

  public boolean hasOpenAttachedChild() {
    return all.stream().anyMatch(it -> !it.isShielded && isOpenChild(it));
  }

  /**
   * Returns whether nobody knows if a step or a child has had its effect, and the handler has not
   * gone on from that.
   */
  boolean isUnknown(Awaitable outcome) {
    return !isDecided(outcome.entry())
        && (outcome instanceof StepWork step
            ? step.failure.filter(it -> it.thrown() instanceof OutcomeUnknown).isPresent()
            : history.has(EntryKind.UNKNOWN_OUTCOME.entry(outcome.entry())));
  }

  private boolean isDecided(String call) {
    return history.isSettled(call) || history.suppliedFailure(call).isPresent();
  }
}
