package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.ended.EndedTasks;
import dev.mesh.protocols.tasks.history.Compensations;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Notes;
import dev.mesh.protocols.tasks.history.Requests;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.ledger.Tries;
import dev.mesh.protocols.tasks.messages.UseOfSteps;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import dev.mesh.protocols.tasks.values.SharedResults;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What follows when a task is stopped, by a cancel or at its deadline. The task ends at once. If
 * its handler has begun with steps, another task takes over the history, and lets the handler clean
 * up. {@link Children} passes the cancel on, and {@link Holds} decides when the clean-up begins.
 * {@link Stops} has the rules for exact tasks.
 */
public final class Cleanups {
  private static final String SUFFIX = ":cleanup";

  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final TaskStore tasks;
  private final EndedTasks endedTasks;
  private final SharedResults shared;

  Cleanups(
      WorkflowRules rules,
      CurrentEntry entry,
      TaskStore tasks,
      EndedTasks endedTasks,
      SharedResults shared) {
    this.rules = rules;
    this.entry = entry;
    this.tasks = tasks;
    this.endedTasks = endedTasks;
    this.shared = shared;
  }

  /** Returns the id of a task's clean-up, unless another task has that id. */
  public static String idFor(String stopped) {
    return stopped + SUFFIX;
  }

  /** Returns the task whose clean-up would have this id. */
  public static Optional<String> stoppedBefore(String id) {
    return id.endsWith(SUFFIX)
        ? Optional.of(id.substring(0, id.length() - SUFFIX.length()))
        : Optional.empty();
  }

  public static boolean isStop(End end) {
    return end.status() == Status.CANCELLED || end.status() == Status.EXPIRED;
  }

  boolean needsCleanup(TaskRow task) {
    History history = task.record().history();
    return (history.hasBegun() || history.awaits().isPresent() || task.ties().isContinued())
        && !history.has(EntryKind.CANCEL)
        && !history.has(EntryKind.TERMINATED)
        && !rules.stops.isExact(history)
        && Compensations.originalOf(history).isEmpty()
        && !task.kind().equals(Outcomes.NOTIFY_KIND);
  }

  /** Returns whether a task is a failed workflow, which a cancel can still undo. */
  public boolean canUndo(TaskRow task) {
    return entry.ledgerHas(Behaviour.CANCEL_OF_FAILED)
        && task.record().isFailedOrStuck()
        && !task.record().content().isPayloadUnknown()
        && needsCleanup(task);
  }

  /** Returns the open task that cleans up after an ended one. */
  public Optional<String> findOpen(String stopped) {

    return rules
        .holds
        .cleanupOf(stopped)
        .or(() ->
            tasks
                .find(idFor(stopped)) // it is from level 1, or was retried
                .map(TaskRow::record)
                .filter(it -> it.isOpen() && isCleanupOf(stopped, it))
                .map(TaskRecord::id));
  }

  /** Returns the clean-up of a task in any state, with as much history as the ledger has. */
  public Optional<TaskRecord> find(String stopped) {
    return rules
        .kept
        .findWhole(rules.holds.cleanupOf(stopped).orElse(idFor(stopped)))
        .filter(it -> isCleanupOf(stopped, it));
  }

  /** Returns the clean-up of a task if it has ended, and shows this entry of its history. */
  public Optional<String> findEndedWith(String stopped, String name) {
    return tasks
        .find(idFor(stopped))
        .map(TaskRow::record)
        .or(() -> endedTasks.find(idFor(stopped)))
        .filter(it -> it.history().has(name) && isCleanupOf(stopped, it))
        .map(TaskRecord::id);
  }

  private static boolean isCleanupOf(String stopped, TaskRecord task) {
    return Workflows.handlerId(task.id(), task.history()).equals(stopped);
  }

  // ---- ends

  /** Does what follows from any end of a task. Returns the id of its clean-up, if it gets one. */
  Optional<String> ended(TaskRow task, End end) {
    rules.holds.closed(task.id());
    if (end.isStuck()) {
      return Optional.empty(); // the clean-up of its parent still waits for it
    } else if (!isStop(end)) {
      rules.holds.release(task.id());
      return Optional.empty();
    }
    Optional<String> cleanup =
        needsCleanup(task) ? Optional.of(submit(task.record())) : Optional.empty();
    if (!task.record().history().has(EntryKind.TERMINATED)) {
      rules.children.stopped(task, cleanup.orElse(task.id()));
    }
    if (entry.has(Behaviour.CLEANUP_WAITS)) {
      holdBack(task, cleanup);
    }
    return cleanup;
  }

  /** Lets the clean-ups of a stopped task and of its parent wait for what is left of the task. */
  private void holdBack(TaskRow task, Optional<String> cleanup) {
    String id = task.id();
    boolean isHeld = task.record().isHeld() && !rules.stops.settlesFirst(task.record());
    Optional<String> parent =
        isHeld || cleanup.isPresent()
            ? rules.holds.waiterForTask(id).or(() -> rules.children.attachedTo(task))
            : Optional.empty();
    cleanup.ifPresent(it -> parent.ifPresent(waiter -> rules.holds.addTask(waiter, it)));
    if (isHeld) {
      String waiter = cleanup.isPresent() ? id : parent.orElse(id);
      rules.holds.addRun(waiter, id, task.record().award().orElseThrow().token());
    } else {
      rules.holds.release(id);
    }
    cleanup.ifPresent(it -> rules.holds.opened(id, it));
  }

  /** Submits the task that cleans up after a stopped one, and returns its id. */
  private String submit(TaskRecord stopped) {
    String id = tasks.freeId(idFor(stopped.id()));
    TaskContent content = stopped.content();
    TaskRow task =
        tasks.newTask(
            id,
            TaskContent.of(
                content.readSpec().forCleanup(), content.payload(), content.readTrace()));
    task = task.with(rules.workflows.seeded(task.record(), stopped.seed()));
    HistoryEntry cancel =
        new HistoryEntry(EntryKind.CANCEL, entry.wall(), Bytes.utf8(stopped.id()));
    // The handler has not seen the event that it waits for, so the cancel comes before that event.
    History own = inherited(stopped.history());
    List<HistoryEntry> history = new ArrayList<>(own.entries());
    List<String> awaited = stopped.history().awaits().map(Wait::entries).orElse(List.of());
    int seen = (int) history.stream().takeWhile(it -> !awaited.contains(it.name())).count();
    history.add(
        entry.has(Behaviour.REQUESTS) && Requests.isPairAt(own, seen - 1) ? seen - 1 : seen,
        cancel);
    long notBefore = stopped.isHeld() ? entry.steady() + Holds.RUN_MILLIS : 0;
    TaskRow cleanup =
        rules.keys.handOver(
            stopped.id(),
            startingAt(
                task.with(rules.lateChildren.withResultsBeforeCancel(History.of(history))),
                notBefore));
    tasks.accept(rules.owedEnds.marked(stopped, cleanup));
    shared.acquire(cleanup, shared);
    return id;
  }

  /** Returns the history of a stopped task without the marks that concern only that task. */
  private History inherited(History stopped) {
    History own = Followers.withoutMarks(rules.workflows.noted(stopped)).without(EntryKind.HANDLED);
    return own.find(EntryKind.COPIED_TO)
        .map(it ->
            "the clean-up may undo work that the copy '%s' rests on; look at that copy"
                .formatted(it.result().asUtf8()))
        .map(it -> Notes.withWarning(own.without(EntryKind.COPIED_TO), it, entry.wall()))
        .orElse(own);
  }

  static TaskRow startingAt(TaskRow cleanup, long notBefore) {
    Tries tries =
        new Tries(0, 0, notBefore, List.of(), 0, cleanup.record().tries().firstSubmittedAt());
    return cleanup.with(cleanup.record().waiting(TaskRecord.Award.State.RETURNED, tries));
  }

  // ---- late reports

  /**
   * Takes the steps of a run that is over. A clean-up that has waited for it may begin.
   *
   * <p>Also cleans up after a task that was stopped in its first step. The ledger learns of that
   * step only from the late report of the run, which saves every other workflow one commit. After a
   * time-out, the task is still open, and gets the mark for a later cancel.
   *
   * @param report has a note if steps of the run may still work
   */
  public void reportedLate(String id, long token, List<StepCommand> report) {
    // The leader may have written a report without steps before it knew of the stop.
    boolean hasSteps = !(entry.has(Behaviour.SETTLED_CHILDREN) && UseOfSteps.isDeniedBy(report));
    boolean goesOn = report.stream().anyMatch(StepCommand::isNote);
    boolean isExact = entry.has(Behaviour.EXACT_KINDS) && report.contains(StepCommand.Store.EXACT);
    StepCommand.Store mark = isExact ? StepCommand.Store.EXACT : StepCommand.Store.BEGUN;
    Optional<TaskRow> kept = tasks.find(id).filter(it -> hasSteps && hasToken(it.record(), token));
    kept.filter(it -> it.record().isOpen())
        .ifPresent(it -> tasks.replace(it, rules.workflows.begun(it, mark)));
    kept.filter(it ->
            entry.has(Behaviour.CANCEL_OF_FAILED) && it.record().isFailedOrStuck() && !canUndo(it))
        .ifPresent(it -> tasks.replaceKept(it, rules.workflows.begun(it, mark)));
    Optional<TaskRecord> ended = endedTasks.find(id).filter(it -> hasToken(it, token));
    ended
        .flatMap(it -> it.history().find(EntryKind.CLEANUP))
        .flatMap(it -> tasks.find(it.result().asUtf8()))
        .filter(it -> !goesOn && rules.holds.on(it.id()).isEmpty())
        .filter(it -> it.record().isOpen() && it.record().award().isEmpty())
        .ifPresent(it -> tasks.replace(it, startingAt(it, 0)));
    ended.filter(it -> hasSteps && lacksCleanup(it)).ifPresent(it -> submitLate(it, token));
    if (isExact && ended.isPresent()) {
      findOpen(id).flatMap(tasks::find).ifPresent(this::markExact);
    }
    if (!goesOn) {
      runEnded(id, token);
    }
  }

  /** Lets a clean-up name its calls as the stopped run did, unless the clean-up has begun. */
  private void markExact(TaskRow cleanup) {
    History history = cleanup.record().history();
    if (cleanup.record().award().isEmpty()
        && history.has(EntryKind.CANCEL)
        && !history.hasBegun()) {
      StepCommand.Store mark = StepCommand.Store.EXACT;
      List<HistoryEntry> entries = new ArrayList<>(history.entries());
      entries.add(
          history.positionOf(EntryKind.CANCEL.entry()),
          new HistoryEntry(mark.name(), entry.wall(), mark.value()));
      History marked = History.of(entries);
      tasks.replace(cleanup, cleanup.with(marked));
      rules.exactKinds.follow(cleanup.kind(), history, marked);
    }
  }

  private boolean lacksCleanup(TaskRecord ended) {
    return isStop(ended.end().orElseThrow())
        && ended.content().hasPayload()
        // With results or a state in its history, a handler reports before its first step.
        && ended.content().readQueueing().serial().isEmpty()
        && ended.content().readSpec().after().isEmpty()
        && !ended.history().has(EntryKind.CLEANUP)
        && !ended.history().has(EntryKind.CANCEL)
        && ended.stop().isEmpty()
        && !ended.history().has(EntryKind.TERMINATED)
        && !ended.history().has(EntryKind.COPY_OF)
        && !(entry.has(Behaviour.CLEANUP_WAITS) && mayBeCleanup(ended))
        && !tasks.isKnown(idFor(ended.id()));
  }

  private void submitLate(TaskRecord stopped, long token) {
    String id = stopped.id();
    String cleanup = submit(stopped.withData(stopped.content().payload(), History.NONE));
    Optional<String> parent = rules.holds.waiterForRun(id, token).filter(it -> !it.equals(id));
    if (parent.isPresent()) {
      rules.holds.addTask(parent.get(), cleanup);
      rules.holds.addRun(id, id, token);
    }
    if (entry.has(Behaviour.CLEANUP_WAITS)) {
      rules.holds.opened(id, cleanup);
    }
  }

  /** Notes that nothing of a stopped run works any more. Returns whether that is news. */
  public boolean runEnded(String id, long token) {
    boolean isAwaited = rules.holds.waiterForRun(id, token).isPresent();
    if (isAwaited) {
      rules.holds.release(id);
    }
    return isAwaited;
  }

  /** The previews of a long clean-up no longer have its entry {@link EntryKind#CANCEL}. */
  private static boolean mayBeCleanup(TaskRecord ended) {
    return ended.history().has(EntryKind.OMITTED) && ended.id().contains(SUFFIX);
  }

  private static boolean hasToken(TaskRecord task, long token) {
    return task.award().filter(it -> it.token() == token).isPresent();
  }

  // ---- clean-ups that do not exist

  /**
   * Returns what callers see in place of the clean-up of a stopped task that has none.
   *
   * @param isOpen whether the stopped run may still report a first step
   */
  public static Optional<TaskRecord> absentCleanup(TaskRecord ended, boolean isOpen) {
    End end = ended.end().orElseThrow();
    if (!isStop(end) || ended.history().has(EntryKind.CLEANUP)) {
      return Optional.empty();
    }
    return Optional.of(
        new TaskRecord(
            idFor(ended.id()),
            TaskContent.of(ended.content().readSpec().forCleanup(), Bytes.EMPTY),
            ended.order(),
            end.at(),
            Optional.empty(),
            Tries.NONE,
            History.NONE,
            Optional.of(new End(Status.COMPLETED, Bytes.EMPTY, 0, end.at()))
                .filter(any -> !isOpen)));
  }
}
