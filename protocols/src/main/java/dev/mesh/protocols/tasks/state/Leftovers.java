package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.Compensations;
import dev.mesh.protocols.tasks.history.Cut;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.workflows.ChildProxies;
import dev.mesh.protocols.tasks.workflows.Cleanups;
import dev.mesh.protocols.tasks.workflows.OwnIds;
import java.util.Optional;

/**
 * Finds work that nothing undoes: that of a failed workflow, or of a clean-up that has not
 * finished. A repair that discards such a task, or one of its ancestors, warns of it. Changes
 * nothing.
 */
final class Leftovers {
  /** The most descendants that one repair looks at. */
  private static final int MAX_TASKS = 32;

  private final LedgerState state;
  private int tasksLeft = MAX_TASKS;

  Leftovers(LedgerState state) {
    this.state = state;
  }

  /** Returns the first leftover among the children that a cut takes, and their descendants. */
  Optional<String> below(TaskRecord task, Cut cut) {
    for (Started.Child child : cut.children(task.history()).values()) {
      if (tasksLeft-- <= 0) {
        break;
      }
      Optional<String> found = state.kept.findWhole(child.id()).flatMap(this::inOrBelow);
      if (found.isPresent()) {
        return found;
      }
    }
    return Optional.empty();
  }

  /** The deepest task comes first, because the cancel of a parent spares a failed child. */
  private Optional<String> inOrBelow(TaskRecord task) {
    Optional<String> keyed = ChildProxies.childOf(task);
    if (keyed.isEmpty()) {
      return below(task, Cut.to(task.history()))
          .or(() -> ofCleanup(task))
          .or(() -> ofFailure(task));
    } else if (ChildProxies.hasCompletedChild(task)
        || (state.has(Behaviour.TRUE_ADVICE) && lacksChild(state, task))) {
      return Optional.empty();
    } else if (ChildProxies.blockingChildOf(task).isPresent()) {
      return keyed.map(
          "the keyed child '%s' blocks its key, and does its work when it is retried; retry or skip it first"
              ::formatted);
    } else if (state.entry.ledger().keeps(keyed.get())) {
      return state.kept.findWhole(keyed.get()).flatMap(this::inOrBelow);
    }
    return keyed
        // An exact child has undone its own work.
        .filter(any -> task.isFailedOrStuck() && !task.history().has(EntryKind.REPEATS))
        .map(
            "the keyed child '%s' has failed; if it has done work that must be undone, cancel it first to let it clean up"
                ::formatted);
  }

  /** Returns whether the id that a proxy has asked for is free, or is that of another task. */
  static boolean lacksChild(LedgerState state, TaskRecord proxy) {
    return ChildProxies.hasFoundIdTaken(proxy)
        || ChildProxies.childOf(proxy)
            .filter(it -> !proxy.isOpen() && state.entry.ledger().keeps(it))
            .filter(id ->
                state
                    .tasks
                    .findRecord(id)
                    .map(it -> !OwnIds.isBehind(it, proxy.id()))
                    .orElse(!state.isKnown(id)))
            .isPresent();
  }

  Optional<String> ofCleanup(TaskRecord task) {
    String id =
        task.history()
            .find(EntryKind.CLEANUP)
            .map(it -> it.result().asUtf8())
            .orElse(Cleanups.idFor(task.id()));
    return state
        .findBrief(id)
        .map(it ->
            "the clean-up '%s' has not finished, so the earlier work may still count; %s first"
                .formatted(id, it.record().isOpen() ? "wait for it" : "retry it"));
  }

  /** Returns the commands that move a stuck task on. A cancel does not, once it unwinds. */
  static String waysOut(LedgerState state, String id) {
    return state.has(Behaviour.TRUE_ADVICE)
            && state.find(id).filter(state.stops::reopensForCancel).isEmpty()
        ? "retry or terminate"
        : "retry, cancel or terminate";
  }

  Optional<String> ofFailure(TaskRecord task) {
    if (ExactCut.appliesTo(state, task)) {
      return Optional.of(
              "task '%s' is stuck, with work that is neither finished nor undone; %s it first"
                  .formatted(task.id(), waysOut(state, task.id())))
          .filter(any -> task.isStuck());
    } else if (!task.isFailedOrStuck()
        || state.find(task.id()).filter(state.cleanups::canUndo).isEmpty()) {
      return Optional.empty();
    }
    Compensations compensations = new Compensations(task.history());
    if (compensations.first().isEmpty()) {
      return Optional.of(
              "nothing undoes the work of the failed task '%s'; to let it clean up, cancel it first"
                  .formatted(task.id()))
          .filter(any -> compensations.hasWork());
    }
    return ofCompensation(task, compensations, Cut.to(task.history()));
  }

  /** A compensation that is a keyed child has finished once a retry of that child has completed. */
  Optional<String> ofCompensation(TaskRecord task, Compensations compensations, Cut cut) {
    return compensations
        .unfinished(cut)
        .filter(call -> !hasCompletedBehindProxy(task, call))
        .map(it ->
            "the compensation '%s' of task '%s' has not finished, so the earlier work may still count; let it finish first, by a retry if it has failed"
                .formatted(it, task.id()));
  }

  private boolean hasCompletedBehindProxy(TaskRecord task, String call) {
    return task.history()
        .find(EntryKind.START.entry(call))
        .flatMap(it -> state.kept.findWhole(Started.Child.of(it).id()))
        .filter(ChildProxies::hasCompletedChild)
        .isPresent();
  }
}
