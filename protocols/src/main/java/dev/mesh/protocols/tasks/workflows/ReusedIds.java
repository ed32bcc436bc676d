package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.tasks.ended.DeletedIds;
import dev.mesh.protocols.tasks.ended.EndedTasks;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import dev.mesh.protocols.tasks.values.Attachments;
import dev.mesh.protocols.tasks.values.SignalIds;
import java.util.List;
import java.util.Optional;

/**
 * The rules for a submission that may take the id of an ended task. {@link NextTasks} moves that
 * task aside.
 *
 * <p>A request counts once, whether it has started a task or found an open one. Its id stays among
 * the {@link SignalIds}, which each task hands on to the next. These go with the last task, perhaps
 * a second after its end, so {@link EndedTasks} also remembers the request like the id of a task.
 */
public final class ReusedIds {

  /**
   * The reason why an ended task keeps its id.
   *
   * @param isTemporary whether the obstacle goes away without an operator
   */
  public record Obstacle(String text, boolean isTemporary) {}

  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final TaskStore tasks;
  private final EndedTasks ended;
  private final Attachments attachments;

  ReusedIds(
      WorkflowRules rules,
      CurrentEntry entry,
      TaskStore tasks,
      EndedTasks ended,
      Attachments attachments) {
    this.rules = rules;
    this.entry = entry;
    this.tasks = tasks;
    this.ended = ended;
    this.attachments = attachments;
  }

  /**
   * Starts a task, unless its id is open or its request is known.
   *
   * @return {@code DONE} only if the task is new; {@code STALE} if there is an {@link #obstacle}
   */
  public Verdict start(Change.StartAgain change) {
    String id = change.id();
    TaskContent content = change.content();
    Optional<Verdict> repeated = verdictOnRepeat(change);
    Optional<TaskRecord> open = findOpen(id);
    if (repeated.isPresent()) {
      return repeated.get();
    } else if (open.filter(it -> it.content().digest() != content.digest()).isPresent()) {
      return Verdict.CONFLICT;
    } else if (open.isEmpty()) {
      if (obstacle(id, content.readKind()).isPresent()) {
        return Verdict.STALE;
      }
      tasks.find(id).ifPresent(rules.windows::withoutBacklog);
      rules.nextTasks.start(id, rules.kept.findWhole(id), content, List.of());
    }
    attachments.signalIds().add(id, content.readKind(), nameOf(change), checksumOf(change));
    ended.addRequest(nameOf(change), entry.steady());
    return open.isPresent() ? Verdict.EXISTS : Verdict.DONE;
  }

  /** Returns whether a change asks for a new task now. */
  public boolean needsNewTask(Change.StartAgain change) {
    return findOpen(change.id()).isEmpty() && verdictOnRepeat(change).isEmpty();
  }

  private Optional<TaskRecord> findOpen(String id) {
    return tasks.findBrief(id).map(TaskRow::record).filter(TaskRecord::isOpen);
  }

  /** Returns the verdict on a request that is known, with this content or another. */
  public Optional<Verdict> verdictOnRepeat(Change.StartAgain change) {
    return attachments
        .signalIds()
        .find(change.id(), nameOf(change))
        .map(it -> it == checksumOf(change) ? Verdict.REPEATED : Verdict.CONFLICT)
        .or(() -> Optional.of(Verdict.REPEATED).filter(any -> outlastsItsTask(change)));
  }

  private boolean outlastsItsTask(Change.StartAgain change) {
    return (ended.pageOf(nameOf(change)) != EndedTasks.UNKNOWN && tasks.isKnown(change.id()))
        || wasDeletedEarly(change.id(), nameOf(change));
  }

  /** Returns whether a task that was deleted early has left this request, or id of a signal. */
  boolean wasDeletedEarly(String id, String name) {
    DeletedIds deleted = ended.deletedIds();
    return !deleted.byKind().isEmpty() // spares each signal a hash
        && deleted.find(DeletedIds.ofRequest(id, SignalIds.hashOf(name))).isPresent()
        && tasks.isKnown(id);
  }

  /** No id of a task or of a signal has a space. */
  private static String nameOf(Change.StartAgain change) {
    return change.id() + " " + change.requestId();
  }

  private static int checksumOf(Change.StartAgain change) {
    return (int) change.content().digest();
  }

  /** Returns why a task of this kind cannot take an id that is not open. */
  public Optional<Obstacle> obstacle(String id, String kind) {
    Optional<TaskRow> failed = tasks.findBrief(id);
    boolean needsOperator = failed.filter(TaskRow::needsOperator).isPresent();
    return tasks
        .findRecord(id)
        .flatMap(it -> KeptTasks.otherKind(it, kind).or(() -> ownedByMesh(it)))
        .or(() -> failed.flatMap(this::neededByParent))
        .or(() -> rules.kept.failureOf(Cleanups.idFor(id)))
        .map(it -> new Obstacle(it, false))
        .or(() -> rules.kept.obstacleToDelete(id).map(it -> new Obstacle(it, !needsOperator)));
  }

  private static Optional<String> ownedByMesh(TaskRecord task) {
    return Optional.of(task)
        .filter(it -> EarlierTasks.isEarlier(it) || it.isCleanup())
        .map(it ->
            "task '%s' is an earlier task or a clean-up; choose another id".formatted(it.id()));
  }

  private Optional<String> neededByParent(TaskRow failed) {
    return rules
        .children
        .parentOf(failed)
        .filter(it -> tasks.findBrief(it).isPresent())
        .map(it ->
            "task '%s' is a failed child of task '%s', which may still need it; retry it, or choose another id"
                .formatted(failed.id(), it));
  }
}
