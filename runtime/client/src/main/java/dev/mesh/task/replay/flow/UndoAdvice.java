package dev.mesh.task.replay.flow;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.StartedCall;
import dev.mesh.task.replay.history.StepWork;
import java.util.List;
import java.util.Optional;

/**
 * Tells an operator how to end a task that is stuck in an undo.
 *
 * @param firstOwnCall the number of the calls that the run had started before that undo
 */
record UndoAdvice(RunHistory history, StartedCalls started, StartedCall undone, int firstOwnCall) {
  private static final String RETRY = "fix the cause, and retry this task";

  /**
   * Returns the end of the task's error.
   *
   * @param sources the calls whose failure the undo has thrown
   */
  String text(List<String> sources) {
    List<StartedCall> own = started.all().stream().skip(firstOwnCall).toList();
    String remedy =
        own.stream()
            .filter(it -> sources.contains(it.name))
            .findFirst()
            .or(() -> detachedAmong(sources))
            .or(() -> lastFailed(own).filter(it -> !isStored(it)))
            .map(this::remedyFor)
            .orElse(
                RETRY
                    + "; if the cause is the stored outcome of a call, run this task again from that call");
    return " (in the undo of %s; %s)".formatted(undone.name, remedy);
  }

  /** The run keeps no call for a child that the handler has detached. */
  private Optional<StartedCall> detachedAmong(List<String> sources) {
    return sources.stream()
        .filter(it -> EntryKind.of(it).isChild() && !isStarted(it))
        .findFirst()
        .map(it -> new StartedCall.Child(it, /* isShielded= */ true));
  }

  private boolean isStarted(String call) {
    return started.all().stream().anyMatch(it -> it.name.equals(call));
  }

  private Optional<StartedCall> lastFailed(List<StartedCall> calls) {
    return calls.stream()
        .filter(it -> it.isSeen && (isStored(it) || !history.has(it.name)))
        .reduce((earlier, later) -> later);
  }

  private String remedyFor(StartedCall failed) {
    String name = nameOf(failed);
    if (isStored(failed)) {
      String rerun = "fix the cause, and run this task again from '%s'".formatted(name);
      return runsOnce(failed)
          ? "if '%s' has had no effect, %s; otherwise terminate this task, and undo the rest by hand"
              .formatted(name, rerun)
          : rerun;
    } else if (runsOnce(failed)) {
      return "'%s' does not run again, so see that its work is done, and supply its result"
          .formatted(name);
    }
    return history
        .find(EntryKind.START.entry(failed.name))
        .map(it ->
            "fix the cause, and retry its child %s and then this task; if that child cannot go on, run this task again from '%s'"
                .formatted(Started.Child.of(it.value()).id(), name))
        .orElse(RETRY);
  }

  /** Returns whether a retry would only replay the failure of a call. */
  private boolean isStored(StartedCall call) {
    return history.has(EntryKind.FAILED.entry(call.name))
        || history.has(EntryKind.REFUSED.entry(call.name));
  }

  private boolean runsOnce(StartedCall call) {
    return (call instanceof StepWork step && step.isAtMostOnce && step.announcedKey.isPresent())
        || history.has(EntryKind.UNKNOWN_OUTCOME.entry(call.name))
        || history.has(EntryKind.SUPPLIED.entry(call.name));
  }

  /** Returns the shortest name under which a repair finds a call. */
  private String nameOf(StartedCall call) {
    String brief =
        EntryKind.CHILD.matches(call.name) ? EntryKind.CHILD.subjectOf(call.name) : call.name;
    return isStarted(brief) ? call.name : brief;
  }
}
