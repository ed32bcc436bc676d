package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.List;

/** The part of {@link Invariants} for the endings of exact tasks. */
record EndingInvariants(LedgerState state, List<TaskRow> tasks) {
  void check() {
    Invariants.checkEqual(
        "stuck tasks",
        state.failures.stuck("", Integer.MAX_VALUE),
        tasks.stream().filter(it -> it.record().isStuck()).map(TaskRow::id).sorted().toList());
    for (TaskRow task : tasks) {
      Invariants.require(
          !task.record().isStuck() || !task.hasPassed(),
          () -> task.id() + " is stuck, and has passed its key on");
      if (state.stops.settlesFirst(task.record())) {
        checkStop(task.record());
        checkChildren(task.record());
      }
    }
  }

  /** The history has a cancel exactly if the task was stopped before it began to unwind. */
  private static void checkStop(TaskRecord task) {
    History history = task.history();
    Invariants.require(
        history.has(EntryKind.CANCEL)
            ? task.stop().isPresent()
            : task.stop().isEmpty() || history.has(EntryKind.UNWIND),
        () -> "the history of %s does not match its stop %s".formatted(task.id(), task.stop()));
  }

  /** The parent will hear of each child that it has cancelled. */
  private void checkChildren(TaskRecord parent) {
    History history = parent.history();
    for (String name : state.childOrders.cancelledIn(history)) {
      String id = Started.Child.of(history.find(EntryKind.START.entry(name)).orElseThrow()).id();
      boolean willEnd =
          state
              .findBrief(id)
              .filter(it ->
                  it.isAbandoned()
                      || it.ties().undo() == TaskRow.Undo.OF_SPARED_JOB
                      || it.record().stop().isPresent()
                      || state.mail.hasWorkLeft())
              .isPresent();
      Invariants.require(
          willEnd || state.owedEnds.isOwed(id) || history.has(EntryKind.FAILED.entry(name)),
          () -> "%s waits for ever for its cancelled child %s".formatted(parent.id(), id));
    }
  }
}
