package dev.mesh.task.replay.flow;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.StartedCall;

/** Tells an operator how to end a task that is stuck in an undo. */
record UndoAdvice(RunHistory history, StartedCalls started) {
  /**
   * Names a failed undo, and the last of its children that has no result. A retry of the parent
   * alone would not run that child.
   */
  String adviceFor(StartedCall undone, int firstOwnCall) {
    String remedy =
        started.all().stream()
            .skip(firstOwnCall)
            .filter(
                it -> it instanceof StartedCall.Child && it.isSeen && !history.isSettled(it.name))
            .reduce((earlier, later) -> later)
            .flatMap(it -> history.find(EntryKind.START.entry(it.name)))
            .map(
                it ->
                    "its child %s and then this task".formatted(Started.Child.of(it.value()).id()))
            .orElse("this task");
    return " (in the undo of %s; fix the cause, and retry %s)".formatted(undone.name, remedy);
  }
}
