package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.workflows.Cleanups;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the task whose history names another task as its child. Changes nothing. */
final class Parents {
  /** The endings of the ids that the mesh derives for other tasks than children. */
  private static final Pattern OF_THE_MESH = Pattern.compile(":(cleanup|notify|copy)(\\.\\d+)?");

  /**
   * A task that has started a child, or the clean-up that has taken over its history.
   *
   * @param entry the name of the child's result in that history
   */
  record Parent(TaskRecord task, String entry) {
    /** Returns whether the handler has gone on from a failure of the child. */
    boolean hasHandledFailure() {
      return task.history().has(EntryKind.FAILED.entry(entry));
    }

    boolean hasOutcome() {
      return hasHandledFailure() || task.history().hasOutcome(entry);
    }

    /** Returns the id of the task that has started the child. */
    String id() {
      return task.history()
          .find(EntryKind.CANCEL)
          .map(it -> it.result().asUtf8())
          .orElse(task.id());
    }

    /** Returns the words for the repair that replaces the child. */
    String startOfRerun() {
      String call = EntryKind.CHILD.matches(entry) ? EntryKind.CHILD.subjectOf(entry) : entry;
      boolean isStopped =
          task.history().has(EntryKind.CANCEL) || task.history().has(EntryKind.CLEANUP);
      return "task '%s' again from %s"
          .formatted(id(), isStopped ? "the beginning" : "'" + call + "'");
    }
  }

  private Parents() {}

  /** Returns the parent of any kept task. Only an open or a failed child knows its parent. */
  static Optional<Parent> of(LedgerState state, String child) {
    Optional<TaskRow> row = state.findBrief(child);
    if (row.isPresent()) {
      return row.get()
          .ties()
          .owner()
          .flatMap(owner ->
              state
                  .kept
                  .findWhole(state.children.parentOf(row.get()).orElseThrow())
                  .flatMap(it -> naming(child, it, owner.step())));
    }
    String stem = stemOf(child);
    return Stream.of(Cleanups.idFor(stem), stem)
        .filter(it -> !stem.isEmpty() && !it.equals(child) && state.isKnown(it))
        .flatMap(it -> state.kept.findWhole(it).stream())
        .flatMap(it -> naming(child, it).stream())
        .findFirst();
  }

  /** Returns the task that seems to have started a task in an earlier run, by their ids. */
  static Optional<String> former(LedgerState state, String child) {
    return Optional.of(stemOf(child))
        .filter(it -> !it.isEmpty() && state.isKnown(it))
        .filter(it -> !OF_THE_MESH.matcher(child.substring(it.length())).matches());
  }

  private static String stemOf(String id) {
    return id.substring(0, Math.max(0, id.lastIndexOf(':')));
  }

  private static Optional<Parent> naming(String child, TaskRecord task, String entry) {
    return task.history()
        .find(EntryKind.START.entry(entry))
        .filter(it -> isStartOf(child, it))
        .map(any -> new Parent(task, entry));
  }

  private static Optional<Parent> naming(String child, TaskRecord task) {
    return task.history().entries().stream()
        .filter(it -> isStartOf(child, it))
        .map(it -> new Parent(task, Started.nameOf(it)))
        .findFirst();
  }

  private static boolean isStartOf(String child, HistoryEntry entry) {
    return Started.Child.isStoredIn(entry) && Started.Child.of(entry).id().equals(child);
  }
}
