package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.history.CallName;
import dev.mesh.protocols.tasks.history.Cut;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Notes;
import dev.mesh.protocols.tasks.history.Undos;
import dev.mesh.protocols.tasks.history.WaitNote;
import java.util.Optional;
import java.util.stream.Stream;

/** An operator's word on the outcome of a call in an exact history. Changes nothing. */
record Supply(History history, Repair repair) {
  /** Returns the entry of the call. A user may leave out the prefix of a child. */
  String call() {
    String child = EntryKind.CHILD.entry(repair.entry());
    return history.has(EntryKind.START.entry(child)) && !hasBegun(repair.entry())
        ? child
        : repair.entry();
  }

  private boolean hasBegun(String step) {
    return begunSteps().anyMatch(step::equals);
  }

  private Stream<String> begunSteps() {
    return Cut.begunCalls(history).filter(it -> EntryKind.of(it) == EntryKind.STEP);
  }

  /**
   * Returns whether the history shows the call. Force stands in for that, if the name fits a step.
   */
  boolean isKnown() {
    String call = call();
    return EntryKind.of(call).isChild()
        ? history.has(EntryKind.START.entry(call))
        : hasBegun(call) || (repair.isForced() && CallName.isValid(call));
  }

  /** Returns the latest step that has begun and has no outcome. */
  Optional<String> openStep() {
    return begunSteps()
        .filter(it -> !history.has(it) && !history.has(EntryKind.FAILED.entry(it)))
        .reduce((earlier, later) -> later);
  }

  /** Says why the call takes no outcome, as the rest of a sentence about the task. */
  Optional<String> obstacle() {
    String call = call();
    int supplied = history.positionOf(EntryKind.SUPPLIED.entry(call));
    // A supplied outcome can be corrected until the handler has gone on from it.
    boolean isFinal =
        supplied < 0
            ? history.has(call)
            : history.entries().stream().skip(supplied).anyMatch(it -> it.kind().isActOfHandler())
                || hasGoneOn(call);
    if (isFinal || (history.has(EntryKind.FAILED.entry(call)) && !mayBeUnknown(call))) {
      return Optional.of(
          "has an outcome of '%s' already; to replace that, run the task again from that call"
              .formatted(call));
    } else if (EntryKind.of(call).isChild()
        && !history.has(EntryKind.UNKNOWN_OUTCOME.entry(call))) {
      return Optional.of(
          "gets the true outcome of '%s' from that child; repair the child, or terminate it first"
              .formatted(call));
    }
    return Optional.empty();
  }

  /** A handler that has caught an unknown outcome, and has thrown it later, is stuck, too. */
  private boolean mayBeUnknown(String call) {
    return history.has(EntryKind.UNKNOWN_OUTCOME.entry(call))
        || Undos.startsAtMostOnce(history, call);
  }

  /** Returns whether the note shows a wait that lies beyond a call. */
  private boolean hasGoneOn(String call) {
    return Notes.withWait(history)
        .find(EntryKind.NOTE)
        .map(it -> WaitNote.fromBytes(it.result()).awaited())
        .filter(it -> !it.isEmpty() && !it.contains(call))
        .isPresent();
  }

  /** Returns the history with the outcome, and without a wait, so that the handler runs. */
  History stored(long now) {
    String call = call();
    String mark = EntryKind.SUPPLIED.entry(call);
    History others =
        History.of(
            Notes.withWait(history).entries().stream()
                .filter(it -> !it.name().equals(call) && !it.name().equals(mark))
                .toList());
    return repair.action() == Repair.Action.SUPPLY
        ? others
            .plus(new HistoryEntry(call, now, repair.value()))
            .plus(new HistoryEntry(mark, now, Bytes.EMPTY))
        : others.plus(new HistoryEntry(mark, now, repair.value()));
  }
}
