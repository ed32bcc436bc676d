package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.Cut;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Undos;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A cut of an exact task, whose history says what is undone. Changes nothing. */
record ExactCut(TaskRecord task, Cut cut) {
  /**
   * Returns whether these rules hold for a task. They do not for a clean-up, or a task that has
   * one.
   */
  static boolean appliesTo(LedgerState state, TaskRecord task) {
    History history = task.history();
    return state.has(Behaviour.ENDINGS)
        && history.isExact()
        && !history.has(EntryKind.CLEANUP)
        && !task.isCleanup();
  }

  /** Returns whether the next run goes on with a cancel or an ending. */
  boolean isInEnding() {
    return cut.history().has(EntryKind.UNWIND) || cut.history().has(EntryKind.CANCELLED);
  }

  /** Returns whether the next run begins in the middle of undos. */
  boolean isInUndos() {
    History kept = cut.history();
    return Undos.pending(kept).stream()
        .limit(1)
        .anyMatch(it -> Undos.unwindsFrom(kept, kept.positionOf(EntryKind.ANNOUNCED.entry(it))));
  }

  /** Returns whether a stuck task goes on with the undo in which it has failed. */
  boolean resumesUndo(LedgerState state) {
    return state.has(Behaviour.TRUE_ADVICE)
        && task.isStuck()
        && Undos.startOfCurrent(task.history()) <= cut.position();
  }

  /** Says why the kept work may be undone, as the rest of a sentence about the task. */
  Optional<String> objection() {
    History whole = task.history();
    if (isInEnding()) {
      return Optional.empty();
    }
    boolean unwindsLater = !isInUndos() && Undos.unwindsFrom(whole, cut.position());
    // A return undoes only the calls that have given the handler no result.
    boolean hasCompleted =
        task.end().filter(it -> it.status() == TaskRecord.Status.COMPLETED).isPresent();
    return Undos.pending(cut.history()).stream()
        .filter(it -> !whole.has(EntryKind.STANDS.entry(it)))
        .filter(it -> unwindsLater && (!hasCompleted || whole.has(EntryKind.UNDONE.entry(it))))
        .findFirst()
        .map(
            "has undone '%1$s' or has begun with its undos, so it cannot go on from that work; run it again from '%1$s'"
                ::formatted)
        .or(this::workAfterCancel);
  }

  /** Finds a compensation that the handler has made by hand. */
  private Optional<String> workAfterCancel() {
    return task.history().entries().stream()
        .dropWhile(it -> it.kind() != EntryKind.CANCELLED)
        .takeWhile(it -> it.kind() != EntryKind.UNWIND)
        .filter(ExactCut::isWork)
        .findFirst()
        .filter(any -> cut.history().entries().stream().anyMatch(ExactCut::isWork))
        .map(it ->
            "has answered its cancel with '%s', which may have undone earlier work; run it again from the beginning"
                .formatted(it.name()));
  }

  private static boolean isWork(HistoryEntry entry) {
    return Cut.isWork(entry.name());
  }

  /** Returns the calls that lose their undos. A child without an outcome is cancelled instead. */
  List<String> skips() {
    return callsWithLostUndos().filter(it -> !isOpenChild(it)).toList();
  }

  /** Returns the children that lose their undos, and may have their effects despite the cancel. */
  List<String> openChildren() {
    return callsWithLostUndos().filter(this::isOpenChild).toList();
  }

  private Stream<String> callsWithLostUndos() {
    return Undos.pending(task.history()).stream()
        .filter(it -> !cut.history().has(EntryKind.ANNOUNCED.entry(it)));
  }

  private boolean isOpenChild(String call) {
    return EntryKind.of(call).isChild() && !task.history().hasOutcome(call);
  }

  /** Returns the history with which the task goes on. */
  History history(LedgerState state) {
    History kept =
        History.of(cut.history().entries().stream().filter(it -> !isSuppliedFromCut(it)).toList());
    kept = isInEnding() || resumesUndo(state) ? kept : kept.without(EntryKind.CANCEL);
    Optional<HistoryEntry> written = task.history().find(EntryKind.NEXT_KEY_STATE);
    if (written.isEmpty()) {
      return kept;
    }
    // The key has this state already. A run from the beginning starts with it.
    return kept.isExact()
        ? kept.plus(written.get())
        : kept.map(it -> it.kind() == EntryKind.KEY ? it.withResult(written.get().result()) : it);
  }

  private boolean isSuppliedFromCut(HistoryEntry entry) {
    return EntryKind.SUPPLIED.kindOfSubject(entry.name()) == EntryKind.STEP
        && task.history().positionOf(entry.name()) >= cut.position();
  }
}
