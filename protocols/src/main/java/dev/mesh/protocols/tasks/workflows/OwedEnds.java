package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.RoundRobinJobs;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import java.util.Optional;

/**
 * The ends of stopped children that are not exact, and whose parents are. Such a child ends at
 * once, but its parent must not undo anything while the child's run or clean-up works. {@link Keys}
 * holds the answer of the head of a key back in the same way.
 *
 * <table>
 *   <caption>When the parent hears of the end</caption>
 *   <tr><th>the stopped child</th><th>the parent hears</th></tr>
 *   <tr><td>has neither a run nor a clean-up</td><td>at once</td></tr>
 *   <tr><td>has only a run</td><td>when the hold of that run ends, see {@link Holds}</td></tr>
 *   <tr><td>has a clean-up</td><td>at its end; the result, if the clean-up has outrun the cancel</td></tr>
 *   <tr><td>has a clean-up that fails</td><td>nothing yet, because that clean-up is stuck</td></tr>
 * </table>
 */
public final class OwedEnds {
  /**
   * An end that a parent has yet to hear.
   *
   * @param parent empty for a child whose end goes to its proxy
   * @param child the ended child, without its payload and its history
   */
  private record Owed(String parent, String step, TaskRecord child, boolean hasCleanup) {
    Bytes toBytes() {
      return new BinaryWriter(child.bytes())
          .text(parent)
          .text(step)
          .bytes(child.toBytes())
          .flag(hasCleanup)
          .done();
    }

    static Owed fromBytes(Bytes bytes) {
      BinaryReader in = new BinaryReader(bytes);
      return new Owed(in.text(), in.text(), TaskRecord.fromBytes(in.bytes()), in.flag());
    }
  }

  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final TaskStore tasks;
  private final RoundRobinJobs owed;

  OwedEnds(WorkflowRules rules, CurrentEntry entry, BufferedRows rows, TaskStore tasks) {
    this.rules = rules;
    this.entry = entry;
    this.tasks = tasks;
    this.owed = new RoundRobinJobs(rows, Table.OWED_ENDS);
  }

  private Optional<Owed> find(String child) {
    return owed.get(child).map(Owed::fromBytes);
  }

  Optional<TaskRecord> childOf(String id) {
    return find(id).map(Owed::child);
  }

  public boolean isOwed(String child) {
    return owed.get(child).isPresent();
  }

  /** Keeps the end of a task from its parent if it is too early, and returns whether it is. */
  boolean putOff(TaskRow child, End end) {
    TaskRecord task = child.record();
    if (!Cleanups.isStop(end)
        || !entry.has(Behaviour.ENDINGS)
        || task.history().isExact()
        || task.history().has(EntryKind.TERMINATED)
        || !(task.isHeld() || rules.cleanups.needsCleanup(child))) {
      return false;
    } else if ((child.spec().serial().filter(Serial::hasExactCaller).isPresent()
            || OwnIds.originOf(task).isPresent())
        && !child.isHead()
        && !child.hasPassed()) {
      // A child with a key has continued as new, so its clean-up must wait for the key.
      owed.put(child.id(), new Owed("", "", task.brief().ended(end), false).toBytes());
      return true;
    }
    Optional<TaskRow.Owner> owner = child.ties().owner().filter(it -> awaits(it, child.id()));
    owner.ifPresent(it ->
        owed.put(
            child.id(),
            new Owed(it.parent(), it.step(), task.brief().ended(end), false).toBytes()));
    return owner.isPresent();
  }

  private boolean awaits(TaskRow.Owner owner, String child) {
    return tasks
        .find(owner.parent())
        .map(it -> it.record().history())
        .filter(it -> it.isExact() && !it.hasOutcome(owner.step()))
        .flatMap(it -> Children.startOf(it, owner.step()))
        .filter(it -> it.id().equals(child))
        .isPresent();
  }

  /** Returns a new clean-up, with a mark if an exact parent waits for it. */
  TaskRow marked(TaskRecord stopped, TaskRow cleanup) {
    Optional<Owed> end = find(stopped.id());
    end.ifPresent(
        it -> owed.put(stopped.id(), new Owed(it.parent(), it.step(), it.child(), true).toBytes()));
    boolean isOwedByKey =
        cleanup.isHead()
            && stopped.content().readQueueing().serial().filter(Serial::hasExactCaller).isPresent();
    return end.isPresent() || isOwedByKey
        ? rules.keys.noting(cleanup, EntryKind.AWAITED, Bytes.EMPTY)
        : cleanup;
  }

  /** Notes that the run of a stopped task no longer works. */
  void runEnded(String child) {
    find(child).filter(it -> !it.hasCleanup()).ifPresent(it -> tell(it, it.child()));
  }

  /** Takes the end of any task that is not stuck. */
  void cleanupEnded(TaskRow task, End end) {
    if (owed.isEmpty()) {
      return;
    }
    // The id tells the stopped task, also after a discard or a fresh start of its clean-up.
    int suffix = task.id().lastIndexOf(':');
    if (task.ties().owner().isEmpty() && task.id().startsWith(Cleanups.idFor(""), suffix)) {
      find(task.id().substring(0, suffix))
          .ifPresent(it -> tell(it, outcomeOf(it.child(), task, end)));
    }
  }

  private TaskRecord outcomeOf(TaskRecord child, TaskRow cleanup, End end) {
    History history = cleanup.record().history();
    if (end.status() == Status.COMPLETED
        && rules.lateChildren.hasOutrunWithoutState(cleanup, end)) {
      return child.ended(end);
    }
    return history.find(EntryKind.TERMINATED).map(child::stepped).orElse(child);
  }

  private void tell(Owed end, TaskRecord child) {
    owed.remove(child.id());
    if (tasks.findBrief(child.id()).isPresent()) {
      return; // a repair has opened the child again
    } else if (end.parent().isEmpty()) {
      Letter.Returned answer =
          rules.proxied.answerOf(child, child.end().orElseThrow()).orElseThrow();
      rules.proxied.sendMarks(child.history(), answer);
      rules.proxied.send(answer);
    } else {
      entry.charge(tasks.findBrief(end.parent()).map(TaskRow::weight).orElse(0));
      rules.workflows.tellEnd(new TaskRow.Owner(end.parent(), end.step(), false), child);
    }
  }

  /** Takes over the ends of another ledger's children that belong here, for a restore. */
  public void copy(OwedEnds source, Runnable afterEach) {
    source.owed.forEach((child, row) -> {
      if (entry.ledger().keeps(child)) {
        owed.put(child, row);
        afterEach.run();
      }
    });
  }
}
