package dev.mesh.protocols.tasks.calls;

import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import java.util.List;
import java.util.Optional;

/** Checks the entries that the report of an outside worker names against the task's history. */
final class NameChecks {
  private NameChecks() {}

  /** Returns why a report would lose signals or a state, or would let its task wait for ever. */
  static Optional<String> refusal(History history, Result result) {
    boolean setsKeyState = false;
    for (StepCommand command : result.commands()) {
      EntryKind kind = command.kind();
      if ((kind == EntryKind.ASIDE || kind == EntryKind.HEARD || kind == EntryKind.REJECTED)
          && !history.has(kind.subjectOf(command.name()))) {
        return Optional.of(
            "'%s' names a signal that the history does not have; mark only a signal that the run has read"
                .formatted(command.name()));
      }
      setsKeyState |= EntryKind.NEXT_KEY_STATE.matches(command.name());
    }
    if (setsKeyState && !history.has(EntryKind.KEY)) {
      return Optional.of(
          "'%s' sets the state of a key, but task '%s' has no key; submit it with 'serialKey'"
              .formatted(EntryKind.NEXT_KEY_STATE.entry(), result.id()));
    } else if (!history.has(EntryKind.CANCEL)
        && result.commands().contains(StepCommand.Store.SETTLED_CANCEL)) {
      return Optional.of(
          "'note:settled' says 'cancelled', but the history of task '%s' has no 'cancel:'; report a result or a failure"
              .formatted(result.id()));
    } else if (result.outcome() == Outcome.CONTINUED) {
      return Continuation.fromBytes(result.output()).lastTaken().stream()
          .filter(it -> !history.has(it))
          .filter(it -> history.has(EntryNames.signal(EntryNames.signalOf(it), 1)))
          .findFirst()
          .map(
              "'taken' names '%s', which the history does not have; name the last signal that the handler has taken"
                  ::formatted);
    } else if (result.outcome() == Outcome.SUSPENDED) {
      Wait wait = Wait.fromBytes(result.output());
      List<String> entries = wait.entries();
      if (wait.equals(Wait.forAny(entries))
          && !wait.isWide()
          && entries.stream().noneMatch(it -> mayCome(it, history, result))) {
        return Optional.of(
            "the run waits for '%s', which was never started; start that timer or child in 'steps'"
                .formatted(entries.get(0)));
      }
    }
    return Optional.empty();
  }

  private static boolean mayCome(String entry, History history, Result result) {
    String start = EntryKind.START.entry(entry);
    return EntryKind.SIGNAL.matches(entry)
        || history.has(start)
        || history.hasOutcome(entry)
        || result.commands().stream().anyMatch(it -> it.entry().equals(start));
  }
}
