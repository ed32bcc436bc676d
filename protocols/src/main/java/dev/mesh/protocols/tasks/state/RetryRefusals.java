package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.protocols.tasks.history.Undos;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.state.Parents.Parent;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.workflows.ChildProxies;
import dev.mesh.protocols.tasks.workflows.OwnIds;
import java.util.Optional;

/** Finds the retries that would unbalance the books of an exact task. Changes nothing. */
public final class RetryRefusals {
  private static final int MAX_ANCESTORS = 16;

  private RetryRefusals() {}

  /** Returns why a failed task must not run on, with the remedy. A stuck task always may. */
  public static Optional<String> of(LedgerState state, String id) {
    return Optional.of(id)
        .filter(any -> state.has(Behaviour.ENDINGS))
        .flatMap(state::find)
        .map(TaskRow::record)
        .filter(it -> it.hasFailed())
        .flatMap(it -> byAncestors(state, id).or(() -> own(it)).or(() -> byProxy(it)))
        .map(it -> "task '%s' %s".formatted(id, it));
  }

  /** Returns whether a failed task can be retried neither by itself nor through its proxy. */
  static boolean isFinal(LedgerState state, TaskRow row) {
    TaskRecord task = row.record();
    return task.hasFailed()
        && (own(task).isPresent()
            || byAncestors(state, task.id()).isPresent()
            || (row.hasPassed() && state.exactKinds.covers(row.kind(), task.history())));
  }

  /** Works like {@link #of}, and also covers an exact task that has passed its key on. */
  static Optional<String> shownFor(LedgerState state, TaskRecord task) {
    return state
        .findBrief(task.id())
        .filter(
            it -> state.has(Behaviour.TRUE_ADVICE) && it.hasPassed() && task.history().isExact())
        .map(it -> ofPassed(state, it))
        .or(() -> of(state, task.id()));
  }

  /** Returns why a task that has passed its key on cannot run again, with the remedy. */
  public static String ofPassed(LedgerState state, TaskRow task) {
    Serial serial = task.spec().serial().orElseThrow();
    String remedy = "submit it again under a new id";
    if (state.has(Behaviour.TRUE_ADVICE) && OwnIds.originOf(task.record()).isPresent()) {
      remedy = "delete it, and run its parent again from that child";
    } else if (serial.isAttached()) {
      remedy = "retry '%s', which starts it again".formatted(serial.caller().orElseThrow().task());
    }
    return "task '%s' has passed the key '%s' on, and cannot run out of order; %s"
        .formatted(task.id(), serial.key(), remedy);
  }

  /** Returns the commands that free the key of a failed head. A stuck head cannot be skipped. */
  public static String waysToUnblock(LedgerState state, String head) {
    return state.has(Behaviour.TRUE_ADVICE)
            && state.findBrief(head).filter(it -> it.record().isStuck()).isPresent()
        ? "retry or terminate"
        : "retry or skip";
  }

  /** Returns the warning for a proxy whose retry does not reach its failed child. */
  static Optional<Letter.Warn> warningFor(LedgerState state, Letter.Retry letter) {
    return state
        .find(letter.task())
        .filter(it ->
            state.has(Behaviour.TRUE_ADVICE)
                && it.record().hasFailed()
                && OwnIds.isBehind(it.record(), letter.caller())
                && allowedBy(state, letter).isEmpty())
        .map(it ->
            new Letter.Warn(
                letter.caller(),
                "task '%s' has %s, so no retry runs it; delete that task, and run its parent again from that child"
                    .formatted(it.id(), it.hasPassed() ? "passed its key on" : "undone its work")));
  }

  /** Returns the child that runs again with its proxy. */
  static Optional<TaskRow> allowedBy(LedgerState state, Letter.Retry letter) {
    return state
        .find(letter.task())
        .filter(it -> it.record().isFailedOrStuck() && !it.hasPassed())
        .filter(it -> OwnIds.isBehind(it.record(), letter.caller()) && own(it.record()).isEmpty());
  }

  private static Optional<String> byProxy(TaskRecord task) {
    return OwnIds.proxyToRetry(task)
        .map(
            "is a child, and its parent may have gone on without it; retry '%s', which stands in for it"
                ::formatted);
  }

  private static Optional<String> own(TaskRecord task) {
    if (task.history().has(EntryKind.UNWIND)) {
      return Optional.of(
          "has undone its work, so a retry has nothing to go on from; run it again from the beginning with the repair rerun, or submit a new task");
    }
    return task.history()
        .find(EntryKind.ONCE)
        .filter(any ->
            ChildProxies.blockingChildOf(task).isEmpty() && !ChildProxies.hasCompletedChild(task))
        .map(it ->
            "would start a new child, and so repeat the step '%s', which starts at most once; if that is safe, run the parent again from this child"
                .formatted(it.result().asUtf8()));
  }

  /**
   * Says which exact ancestor has gone on without a task, as the rest of a sentence about that
   * task.
   */
  static Optional<String> byAncestors(LedgerState state, String id) {
    String child = id;
    for (int depth = 0; depth < MAX_ANCESTORS; depth++) {
      Parent parent =
          Parents.of(state, child).filter(RetryRefusals::isExactAndAttached).orElse(null);
      if (parent == null) {
        break;
      }
      TaskRecord task = parent.task();
      if (hasGoneOn(parent)) {
        return Optional.of(
            "is a part of task '%1$s', which has gone on without it, so nothing would get or undo its work; run task '%1$s' again instead"
                .formatted(task.id()));
      } else if (task.isOpen() || task.isStuck()) {
        break;
      }
      child = task.id();
    }
    return Optional.empty();
  }

  private static boolean isExactAndAttached(Parent parent) {
    History history = parent.task().history();
    return history.isExact()
        && !Started.Child.of(history.find(EntryKind.START.entry(parent.entry())).orElseThrow())
            .isDetached();
  }

  private static boolean hasGoneOn(Parent parent) {
    TaskRecord task = parent.task();
    History history = task.history();
    return parent.hasHandledFailure()
        || !(task.isOpen() || task.isFailedOrStuck())
        || history.has(EntryKind.CANCEL)
        || history.has(EntryKind.STOP.entry(parent.entry()))
        || Undos.unwindsFrom(history, history.positionOf(EntryKind.START.entry(parent.entry())));
  }
}
