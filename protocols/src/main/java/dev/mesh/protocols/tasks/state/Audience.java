package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.Compensations;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Notes;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.state.Parents.Parent;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.workflows.ChildProxies;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Warns of the other tasks that have acted on the end of a task, and will not see another end: its
 * ancestors, its successors and its copy; also of predecessors that have run again. A retry and a
 * repair share these warnings. Changes nothing.
 */
final class Audience {
  /** The most ancestors or predecessors that are looked at. */
  private static final int MAX_RELATIVES = 16;

  private Audience() {}

  /** Returns a failed task with the refusal or the warnings that a retry would get. */
  static TaskRecord warned(LedgerState state, TaskRecord task) {
    long now = state.entry.wall();
    return task.withData(
        task.content().payload(),
        RetryRefusals.shownFor(state, task)
            .map(it ->
                task.history().with(new HistoryEntry(EntryKind.RETRY_REFUSAL, now, Bytes.utf8(it))))
            .orElseGet(() -> withWarnings(task.history(), beforeRetry(state, task), now)));
  }

  /** Says that the warnings are about a retry, because a parent may well go on from a failure. */
  private static List<String> beforeRetry(LedgerState state, TaskRecord task) {
    boolean isHandled = state.has(Behaviour.MAILBOX) && task.history().has(EntryKind.HANDLED);
    String start = isHandled ? "this matters only if you retry the task: " : "";
    String stored =
        task.history().find(EntryKind.WARNINGS).map(it -> it.result().asUtf8()).orElse("");
    return ofRetry(state, task).stream()
        .filter(it -> !stored.contains(it))
        .map(start::concat)
        .toList();
  }

  static History withWarnings(History history, List<String> warnings, long now) {
    History warned = history;
    for (String warning : warnings) {
      warned = Notes.withWarning(warned, warning, now);
    }
    return warned;
  }

  /** Returns what stays wrong after a retry. One that ends a compensation does no new work. */
  static List<String> ofRetry(LedgerState state, TaskRecord task) {
    if (task.isStuck()) {
      return ofCopy(task).stream().toList(); // its parent still waits for it
    }
    Optional<Compensations> own =
        Optional.of(task.history())
            .filter(it -> it.has(EntryKind.UNCANCELLABLE))
            .map(Compensations::new);
    List<String> all =
        new ArrayList<>(of(state, task, own.filter(Compensations::isCompensating).isEmpty()));
    own.flatMap(Compensations::unexplained).map(Audience::ofOwnCompensation).ifPresent(all::add);
    ChildProxies.blockingChildOf(task)
        .filter(any -> state.has(Behaviour.CAREFUL_REPAIRS))
        .filter(any -> state.findBrief(task.id()).filter(state.proxies::retriesChild).isEmpty())
        .map(
            "the keyed child '%s' runs again only if you retry it by its own id; do that first"
                ::formatted)
        .ifPresent(all::add);
    ChildProxies.repetitionBy(task).ifPresent(all::add);
    return all;
  }

  private static String ofOwnCompensation(String call) {
    return "if '%s' has undone work, a retry cannot go on from that; run the task again from the beginning"
        .formatted(call);
  }

  static List<String> ofRerun(LedgerState state, TaskRecord task) {
    return of(state, task, true);
  }

  private static boolean isCompensating(TaskRecord task) {
    return task.history().has(EntryKind.UNCANCELLABLE)
        && new Compensations(task.history()).isCompensating();
  }

  private static List<String> of(LedgerState state, TaskRecord task, boolean doesNewWork) {
    if (!state.has(Behaviour.CAREFUL_REPAIRS)) {
      return List.of();
    }
    return Stream.of(
            doesNewWork ? ofAncestors(state, task) : Optional.<String>empty(),
            ofReplacement(state, task),
            ofPredecessors(state, task),
            ofSuccessors(state, task),
            ofCopy(task))
        .flatMap(Optional::stream)
        .toList();
  }

  /** The clean-up of a child that a repair has cancelled must not run after the next child. */
  private static Optional<String> ofReplacement(LedgerState state, TaskRecord task) {
    return task.history()
        .find(EntryKind.CANCEL)
        .map(it -> it.result().asUtf8())
        .filter(child -> task.isCleanup() && !task.isOpen() && Parents.of(state, child).isEmpty())
        .flatMap(child -> Parents.former(state, child))
        .map(
            "task '%s' has run on since, so this clean-up may undo newer work, too; look at that task afterwards"
                ::formatted);
  }

  private static Optional<String> ofSuccessors(LedgerState state, TaskRecord task) {
    return Optional.of(state.followers.successorsBeyond(task))
        .filter(it -> !it.isEmpty())
        .map(it ->
            "successors such as '%s' have got an earlier end of task '%s', and get no new one; submit their work again if it depends on that"
                .formatted(String.join("', '", it), task.id()));
  }

  static Optional<String> ofPredecessors(LedgerState state, TaskRecord task) {
    return task.content().readSpec().after().tasks().stream()
        .limit(MAX_RELATIVES)
        .filter(it -> state.entry.ledger().keeps(it) && hasRunAgain(state, task, it))
        .findFirst()
        .map(
            "the task keeps the outcome that it has got from task '%s', which has run again since; for the new outcome, submit a new task"
                ::formatted);
  }

  /** A retry or a repair gives a task a new time of submission. */
  private static boolean hasRunAgain(LedgerState state, TaskRecord task, String predecessor) {
    String result = EntryKind.AFTER.entry(predecessor);
    Optional<Long> gotAt =
        Stream.of(result, EntryKind.SHARED.entry(result), EntryKind.ENDED.entry(result))
            .flatMap(it -> task.history().find(it).stream())
            .map(HistoryEntry::at)
            .findFirst();
    return gotAt
        .flatMap(at -> state.tasks.findRecord(predecessor).filter(it -> it.submittedAt() > at))
        .isPresent();
  }

  private static Optional<String> ofCopy(TaskRecord task) {
    return task.history()
        .find(EntryKind.COPIED_TO)
        .map(it ->
            "the copy '%s' may have done the rest of the work of task '%s', which then happens twice if that task runs on; look at the copy first"
                .formatted(it.result().asUtf8(), task.id()));
  }

  /** Goes up until an ancestor has gone on, or still waits for the work. */
  private static Optional<String> ofAncestors(LedgerState state, TaskRecord task) {
    TaskRecord child = task;
    for (int depth = 0; depth < MAX_RELATIVES; depth++) {
      Optional<String> proxy = proxyOf(child);
      Optional<TaskRecord> next;
      if (proxy.isPresent() && !state.entry.ledger().keeps(proxy.get())) {
        return Optional.of(child)
            .filter(TaskRecord::isFailedOrStuck)
            .map(it -> ofProxy(it, proxy.get()));
      } else if (proxy.isPresent()) {
        next = state.findBrief(proxy.get()).map(TaskRow::record);
      } else {
        Optional<Parent> parent = Parents.of(state, child.id());
        Optional<String> warning = ofParent(state, child, parent);
        if (warning.isPresent()) {
          return warning;
        }
        next = parent.map(Parent::task).filter(it -> it.isFailedOrStuck() && !isCompensating(it));
      }
      if (next.isEmpty() || ofCopy(next.get()).isPresent()) {
        return next.flatMap(Audience::ofCopy);
      }
      child = next.get();
    }
    return Optional.empty();
  }

  private static Optional<String> proxyOf(TaskRecord task) {
    return task.content().readQueueing().proxyOf(task.id());
  }

  private static String ofProxy(TaskRecord child, String proxy) {
    return "task '%s' stands in for task '%s', and shows whether their parent has gone on from the failure; look at it before this work runs again"
        .formatted(proxy, child.id());
  }

  private static Optional<String> ofParent(
      LedgerState state, TaskRecord child, Optional<Parent> parent) {
    Optional<String> handledBy =
        parent
            .filter(Parent::hasHandledFailure)
            .map(Parent::id)
            .or(() -> child.history().find(EntryKind.HANDLED).map(it -> it.result().asUtf8()));
    if (handledBy.isPresent()) {
      return Optional.of(
          "task '%s' has gone on without the work of task '%s', and may have undone or replaced it, so that work must not count twice; to finish the whole, run task '%1$s' again instead"
              .formatted(handledBy.get(), child.id()));
    } else if (state.findBrief(child.id()).isEmpty() && parent.isEmpty()) {
      return Parents.former(state, child.id())
          .map(it ->
              "task '%s' is no child of the present run of task '%s', so nothing gets its result or undoes its work; to finish the whole, run task '%2$s' again instead"
                  .formatted(child.id(), it));
    } else if (state.findBrief(child.id()).isEmpty()) {
      return parent.filter(Parent::hasOutcome).map(it -> ofOldOutcome(child, it));
    }
    return parent.filter(any -> child.isFailedOrStuck()).flatMap(it -> ofCompensation(child, it));
  }

  private static String ofOldOutcome(TaskRecord child, Parent parent) {
    return "the parent '%s' keeps the earlier outcome of task '%s'; if it needs a new one, run %s instead, which starts a new child"
        .formatted(parent.id(), child.id(), parent.startOfRerun());
  }

  /** A parent may compensate for a reason of its own, without asking for its child. */
  private static Optional<String> ofCompensation(TaskRecord child, Parent parent) {
    return Optional.of(parent.task().history())
        .filter(it -> it.has(EntryKind.UNCANCELLABLE))
        .map(Compensations::new)
        .filter(it -> !it.isMarked(parent.entry()))
        .flatMap(Compensations::first)
        .map(it ->
            "the parent '%s' has compensated with '%s', so nothing would undo the work of task '%s'; to finish the whole, run the parent again instead"
                .formatted(parent.id(), it, child.id()));
  }
}
