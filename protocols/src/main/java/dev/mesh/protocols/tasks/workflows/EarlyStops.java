package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.Announcement;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.history.Undos;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskRow.Undo;
import dev.mesh.protocols.tasks.table.TaskStore;
import java.util.Optional;

/**
 * The stops of children that have an undo in their parents, and have stored nothing. The handler
 * itself may have the effect, and the parent undoes only a result. So the stop of such a child
 * waits for its run: the task is stopping, but its history has no cancel.
 *
 * <table>
 *   <caption>The end of that wait</caption>
 *   <tr><th>the run</th><th>the child</th></tr>
 *   <tr><td>returns a result</td><td>completes</td></tr>
 *   <tr><td>stores {@code mesh.exact}</td><td>gets the cancel, see {@link Stops}</td></tr>
 *   <tr><td>fails, or is not exact after all</td><td>is stopped by the leader, see {@link Cleanups}</td></tr>
 *   <tr><td>is lost or given back</td><td>runs again</td></tr>
 * </table>
 *
 * <p>A job cannot undo itself, whatever it has stored. So its parent's cancel {@link #spares} a job
 * that has begun, unless the parent drops its undo.
 */
public final class EarlyStops {
  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final TaskStore tasks;

  EarlyStops(WorkflowRules rules, CurrentEntry entry, TaskStore tasks) {
    this.rules = rules;
    this.entry = entry;
    this.tasks = tasks;
  }

  /** Marks the child whose undo a parent announces or drops with a command. */
  void follow(TaskRow parent, History history, StepCommand.Store command) {
    EntryKind kind = command.kind();
    boolean isOfUndo = kind == EntryKind.ANNOUNCED || kind == EntryKind.STANDS;
    if (isOfUndo
        && kind.kindOfSubject(command.name()).isChild()
        && entry.has(Behaviour.SETTLED_CHILDREN)) {
      boolean isJob = kind == EntryKind.ANNOUNCED && Announcement.of(command.value()).isJob();
      mark(parent.id(), history, kind.subjectOf(command.name()), isJob);
    }
  }

  /** Marks the jobs again whose undos a rerun has restored. */
  public void followRerun(String parent, History before, History after) {
    Undos.pending(after).stream()
        .filter(it -> before.has(EntryKind.STANDS.entry(it)) && Undos.isJob(after, it))
        .forEach(it -> mark(parent, after, it, /* isJob= */ true));
  }

  public void receive(Letter.HasUndo letter) {
    entry.workOn(letter.task());
    Optional<TaskRow> child =
        tasks.find(letter.task()).filter(it -> OwnIds.isBehind(it.record(), letter.caller()));
    entry.charge(child.map(TaskRow::weight).orElse(0));
    child.ifPresent(it -> mark(it, letter.isJob()));
  }

  private void mark(String parent, History history, String call, boolean isJob) {
    Children.startOf(history, call)
        .flatMap(it -> tasks.find(it.id()))
        .filter(it -> it.isChildOf(parent))
        .ifPresent(it -> mark(it, isJob));
  }

  /** A job that is marked as an ordinary child gets the cancel that has spared it so far. */
  private void mark(TaskRow child, boolean isJob) {
    if (isJob && child.ties().undo() == Undo.OF_SPARED_JOB) {
      return;
    }
    TaskRow marked = child.with(isJob ? Undo.OF_JOB : Undo.OF_CHILD);
    if (child.ties().undo() == Undo.OF_SPARED_JOB) {
      marked = marked.with(marked.seat().unwanted());
    }
    tasks.replaceKept(child, marked);
    if (child.isProxy()) {
      rules.proxies.passUndoOn(marked);
    }
  }

  /** Returns whether a child goes on although its parent cancels it. */
  static boolean spares(TaskRow child) {
    return (child.ties().undo() == Undo.OF_JOB || child.ties().undo() == Undo.OF_SPARED_JOB)
        && child.record().award().isPresent();
  }

  /** Returns a task whose stop waits for its run; empty if the task ends at once. */
  public Optional<TaskRow> putOff(TaskRow task, End end) {
    TaskRecord before = task.record();
    if (!task.ties().hasUndo() || !mayHaveUnstoredEffect(before)) {
      return Optional.empty();
    } else if (before.isStopping()) {
      return Optional.of(task);
    }
    TaskRecord.Stop stop = new TaskRecord.Stop(end, before.award().orElseThrow().token());
    return Optional.of(task.with(before.withStop(Optional.of(stop))))
        .filter(any -> rules.exactKinds.covers(task.kind(), before.history()));
  }

  private static boolean mayHaveUnstoredEffect(TaskRecord task) {
    return task.acceptsReports()
        && !task.history().hasBegun()
        && !task.history().has(EntryKind.TERMINATED);
  }

  /** Returns whether the stop of a task has been put off. */
  public static boolean isPutOff(TaskRow task) {
    return task.ties().hasUndo()
        && task.record().isStopping()
        && !task.record().history().has(EntryKind.CANCEL)
        && !task.record().history().has(EntryKind.UNWIND);
  }

  /** Returns a task after a report of its run, with the stop that has waited for that report. */
  public TaskRow reported(TaskRow after) {
    if (!isPutOff(after) || mayHaveUnstoredEffect(after.record())) {
      return after;
    }
    End end = after.record().stop().orElseThrow().end();
    TaskRecord task = after.record().withStop(Optional.empty());
    if (task.history().isExact()) {
      return rules.stops.stopped(after.with(task), end);
    } else if (end.status() == Status.CANCELLED) {
      return after.with(task).with(after.seat().unwanted());
    }
    // The deadline is due again, and no retry may overtake it.
    return after.with(task.with(task.tries().startingAt(entry.steady() + Holds.RUN_MILLIS)));
  }
}
